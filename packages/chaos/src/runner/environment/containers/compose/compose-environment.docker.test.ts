import { randomBytes } from 'node:crypto';
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';

import type { Environment } from '../../environment.ts';
import { docker } from '../docker/docker-cli.ts';
import { createComposeEnvironment } from './compose-environment.ts';
import type { ComposeOptions } from './compose-options.ts';
import { CAN_RUN_ETCD, leftoversOf, writeEtcdImage } from './etcd-image.test.support.ts';

const RETRY = { retryOnError: true, timeoutMs: 60_000 };
const OWN = `users-own-${randomBytes(4).toString('hex')}`;

const FILE = `
version: '3.9'
x-node: &node
  build: image
  image: ${OWN}
  restart: always
  cap_drop: [ALL]
  env_file: etcd.env
  depends_on: { init: { condition: service_completed_successfully } }
services:
  init: { image: ${OWN}, command: [/etcd, --version], network_mode: none }
  unused: { build: nowhere, profiles: [tools] }
  a:
    <<: *node
    container_name: ${OWN}
    command: /etcd --name a --initial-advertise-peer-urls http://${OWN}:\${PEER_PORT}
    healthcheck: { test: [CMD, /etcd, --version], interval: 1s }
    networks: [back, front]
    volumes: ['kept:/data']
  b:
    <<: *node
    user: '1234:1234'
    command: /etcd --name b --initial-advertise-peer-urls http://b:2380
    networks: [back]
    volumes: ['./data:/data']
networks: { back: { internal: true }, front: { external: true, name: ${OWN} } }
volumes: { kept: { name: ${OWN} } }
`;

const SETTINGS = `ETCD_DATA_DIR=/data/etcd
ETCD_LISTEN_CLIENT_URLS=http://0.0.0.0:2379
ETCD_ADVERTISE_CLIENT_URLS=http://127.0.0.1:2379
ETCD_LISTEN_PEER_URLS=http://0.0.0.0:2380
ETCD_INITIAL_CLUSTER=a=http://${OWN}:2380,b=http://b:2380
`;

describe.skipIf(!CAN_RUN_ETCD)('a compose file (SEAWORTHY_TEST_DOCKER=1, etcd)', () => {
  const runId = randomBytes(4).toString('hex');
  let folder: string;

  const create = (text: string, options: Partial<ComposeOptions> = {}): Promise<Environment> => {
    const compose = join(folder, 'compose.yml');
    writeFileSync(compose, text);
    return createComposeEnvironment({ compose, nodes: ['a'], runId, directory: folder, ...options });
  };

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'seaworthy compose '));
    writeEtcdImage(join(folder, 'image'));
    for (const name of ['data', 'nowhere']) mkdirSync(join(folder, name));
    writeFileSync(join(folder, 'data/etcd'), 'the user’s');
    writeFileSync(join(folder, '.env'), 'PEER_PORT=2380\n');
    writeFileSync(join(folder, 'etcd.env'), SETTINGS);
    await docker(['volume', 'create', OWN]);
  });

  afterAll(async () => {
    rmSync(folder, { recursive: true });
    await docker(['volume', 'rm', OWN]);
  });

  it("runs with faults beside the user's own project, and leaves nothing behind", async () => {
    // This test uses the helper container, because the test of the example already covers entering the namespaces
    // directly.
    const environment = await create(FILE, { nodes: ['a', 'b'], useHelper: true, keepData: true });
    const call = async (node: number, method: string): Promise<string> => {
      const request = { method: 'POST', body: '{"key":"aw=="}', signal: AbortSignal.timeout(2000) };
      const response = await fetch(`${environment.nodes[node]?.clientUrl}/v3/kv/${method}`, request);
      return response.ok ? await response.text() : '';
    };
    const link = { from: 'a', to: 'b' };
    const isCut = async (): Promise<boolean> => (await environment.probe(link)) === false;
    try {
      await environment.start();
      expect(environment.description).toContain('start empty: ./data');
      expect(await docker(['ps', '-aq', '--filter', `volume=${OWN}`])).toBe('');
      await until('a write', () => call(0, 'put'), RETRY);

      await environment.pause('b');
      expect(await environment.processes?.('b')).toEqual({ running: 0, stopped: 1 });
      await environment.resume('b');

      await environment.cut([link]);
      await until('lost bytes', async () => (await environment.witness?.())?.get('a>b')?.lost, RETRY);
      await environment.kill('b');
      expect(await environment.processes?.('b')).toEqual({ running: 0, stopped: 0 });
      await environment.restart('b');
      expect(await isCut()).toBe(true);

      // Restart the container without the runner's knowledge, as the engine would after a crash.
      const b = await docker(['ps', '-q', '--filter', `name=seaworthy-${runId}[-_]b`]);
      await docker(['restart', '-t', '0', b]);
      await until('the cut after the restart', isCut, RETRY);

      await environment.cut([]);
      await until('the data', async () => (await call(1, 'range')).includes('"count":"1"'), RETRY);
    } finally {
      await environment.stop();
    }
    expect(await leftoversOf(runId)).toBe('');
    expect(await docker(['images', '-q', OWN])).toBe('');
    expect(readFileSync(join(folder, 'data/etcd'), 'utf8')).toBe('the user’s');
    expect(readdirSync(join(folder, 'data/a/1-data'))).toEqual(['etcd']);
    expect(readdirSync(join(folder, 'logs'))).toEqual(['a.log', 'b.log', 'init.log']);
    expect(readFileSync(environment.logFile('init'), 'utf8')).toContain('etcd Version');
  });

  it.each([
    ['is not YAML', 'services: [', 'bad_arguments', /is invalid/],
    ['lacks a node', 'services: { db: { image: x } }', 'bad_arguments', /has no service a; .*: db$/],
    [
      'lacks an image',
      `services: { a: { image: ${OWN}, pull_policy: never } }`,
      'environment_unavailable',
      /of the service a is not available locally/,
    ],
    [
      'has a container that exits',
      'services: { a: { build: image, command: /etcd --listen-client-urls wrong } }',
      'environment_failed',
      /container of a exited with code \d.*\n/,
    ],
  ])('is refused if it %s', async (_, text, code, message) => {
    const starting = create(text).then((environment) => environment.start());
    await expect(starting).rejects.toMatchObject({
      code,
      message: expect.stringMatching(message) as unknown,
    });
    expect(await leftoversOf(runId)).toBe('');
  });

  it('is refused if it is missing', async () => {
    await expect(create('', { compose: 'none.yml' })).rejects.toMatchObject({ code: 'unreadable_file' });
  });
});
