import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';

import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';

import { clockJump } from '../../nemesis/faults/clock/clock-jump.ts';
import { contextOf, LEADER } from '../../nemesis/testing/play.test.support.ts';
import { defineSystem } from '../define-system.ts';
import { endpointOf } from '../endpoint.ts';
import type { Environment, NodeAddress } from '../environment.ts';
import { findProgram, pathWithSbin } from '../find-program.ts';
import { createLocalEnvironment } from './local-environment.ts';

const DAY_MS = 86_400_000;
const JUMP = { target: LEADER, setting: { offsetMs: -DAY_MS, rate: 1, clocks: 'wall' } } as const;
const TSX = createRequire(import.meta.url).resolve('tsx/cli');

const SERVER = `const answer = () => ({
  wallMs: Date.now(),
  originMs: performance.timeOrigin,
  title: process.title,
  timer: setTimeout(() => undefined).constructor.name,
  keysOfDate: Object.keys(Date),
});
require('node:net').createServer((client) => client.on('error', () => undefined).end(JSON.stringify(answer())))
  .listen(process.env.PORT, process.env.HOST);`;
const FILES = {
  'server.cjs': SERVER,
  'cluster.cjs': `const cluster = require('node:cluster');
    if (cluster.isPrimary) cluster.fork(); else require('./server.cjs');`,
  'worker.cjs': `new (require('node:worker_threads').Worker)(__dirname + '/server.cjs', {
    env: { HOST: process.env.HOST, PORT: process.env.PORT } });`,
  'launcher.cjs': `require('node:child_process').spawn(process.argv[2], process.argv.slice(3), { stdio: 'inherit' });`,
  'server.pl': `use IO::Socket::INET;
    my $server = IO::Socket::INET->new(LocalAddr => $ENV{HOST}, LocalPort => $ENV{PORT}, Listen => 9, ReuseAddr => 1);
    print { $server->accept } '{}' while 1;`,
  'package.json': JSON.stringify({ scripts: { start: 'node server.cjs' } }),
};

interface Answer {
  readonly wallMs: number;
  readonly originMs: number;
  readonly title: string;
}

let project: string;
beforeAll(async () => {
  project = await mkdtemp(join(tmpdir(), 'seaworthy project '));
  for (const [name, content] of Object.entries(FILES)) await writeFile(join(project, name), content);
});
afterAll(() => rm(project, { recursive: true }));

/** Starts one node without `runtime` or `status`, whose command is a shell line in the project's folder. */
async function start(
  line: string,
  env: Record<string, string> = {},
): Promise<{ environment: Environment; ask: () => Promise<Answer> }> {
  const directory = await mkdtemp(join(project, 'run-'));
  const system = defineSystem({
    name: 'store',
    ports: { client: 7000 },
    command: ({ host, ports }) => ({
      argv: ['sh', '-c', `cd "$PROJECT" && ${line}`],
      env: { PROJECT: project, NODE: process.execPath, TSX, HOST: host, PORT: String(ports.client), ...env },
    }),
  });
  const options = { system, nodes: ['n1'], runId: 'test', directory, facilities: ['clock'] } as const;
  const environment = await createLocalEnvironment(options, 'as asked', 'proxies', () =>
    Promise.resolve(false),
  );
  onTestFinished(() => environment.stop());
  await environment.start();
  const { host, port } = endpointOf(environment.nodes[0] as NodeAddress);
  const askOnce = async (): Promise<Answer> => JSON.parse(await text(connect(port, host))) as Answer;
  return { environment, ask: () => until('an answer', askOnce, { retryOnError: true }) };
}

describe.runIf(process.platform === 'linux')('the wall clock on a computer without libfaketime', () => {
  it.for([
    ['by its absolute path', 'exec "$NODE" server.cjs'],
    ['with a flag of its own that Node.js also has', '"$NODE" server.cjs --permission --policy lru'],
    ['by npm', 'npm start --no-update-notifier'],
    ['by tsx', '"$NODE" "$TSX" server.cjs'],
    ['as a cluster', '"$NODE" cluster.cjs'],
    ['in a worker with variables of its own', '"$NODE" worker.cjs'],
  ] as const)('jumps for a Node.js server (started %s)', async ([, line]) => {
    const { environment, ask } = await start(line);
    const context = contextOf(environment, 'n1');
    expect(await clockJump.unsupported?.(environment)).toBeUndefined();
    const jump = await clockJump.prepare(JUMP, context);
    await clockJump.start(jump, context);
    await until('the jump', async () => (await ask()).wallMs < Date.now() - DAY_MS / 2);
    expect(await clockJump.evidence(jump, context)).toMatchObject({
      status: 'installed',
      evidence: expect.stringContaining('from the preloaded module') as string,
    });
    await clockJump.stop(jump, context);
    await until('the real time', async () => (await ask()).wallMs > Date.now() - DAY_MS / 2);
    expect(await clockJump.leftOver?.(jump, context)).toBeUndefined();
  });

  it('keeps its offset when the node restarts', async () => {
    const { environment, ask } = await start('"$NODE" server.cjs', { NODE_OPTIONS: '--title=own' });
    await environment.kill('n1');
    await environment.setClock('n1', { ...JUMP.setting, clocks: 'wall-and-monotonic' });
    await environment.restart('n1');
    const answer = await ask();
    expect(answer).toMatchObject({ title: 'own', timer: 'Timeout', keysOfDate: [] });
    expect(Math.max(answer.wallMs, answer.originMs)).toBeLessThan(Date.now() - DAY_MS / 2);
    expect(await environment.readClock('n1')).toMatchObject({ wallOffsetMs: -DAY_MS, monotonicOffsetMs: 0 });
    expect(environment.hasReplacedClocks).toBe(true);
  });

  it("is controlled without dropping the NODE_OPTIONS of the runner's own environment", async () => {
    vi.stubEnv('NODE_OPTIONS', '--title=inherited');
    onTestFinished(() => void vi.unstubAllEnvs());
    const { environment, ask } = await start('"$NODE" server.cjs');
    expect(await ask()).toMatchObject({ title: 'inherited' });
    expect(await clockJump.unsupported?.(environment)).toBeUndefined();
  });

  const permission = process.allowedNodeEnvironmentFlags.has('--permission')
    ? '--permission'
    : '--experimental-permission';
  const network = process.allowedNodeEnvironmentFlags.has('--allow-net') ? '--allow-net' : '';
  const restricted = `${permission} ${network} --allow-fs-read=./server.cjs`;

  it('is left alone if the NODE_OPTIONS restrict Node.js', async () => {
    const { environment, ask } = await start('"$NODE" -e "$SERVER"', { NODE_OPTIONS: restricted, SERVER });
    await ask();
    expect(await clockJump.unsupported?.(environment)).toMatch(/permission prevents/);
  });

  it.for([
    ['another program', 'perl server.pl', /is not a Node.js program/],
    [
      'another program that Node.js launches',
      '"$NODE" launcher.cjs perl server.pl',
      /is not a Node.js program/,
    ],
    [
      'a server that loses the options',
      '"$NODE" launcher.cjs env NODE_OPTIONS= "$NODE" server.cjs',
      /has lost/,
    ],
    ['a command that restricts Node.js', `"$NODE" ${restricted} -e "$SERVER"`, /started again without/],
  ] as const)(
    'cannot be controlled for %s, and the message says what to install',
    async ([, line, reason], { skip }) => {
      skip(findProgram('perl', pathWithSbin()) === undefined);
      const { environment, ask } = await start(line, { SERVER });
      await ask();
      const found = await clockJump.unsupported?.(environment);
      expect(found).toMatch(reason);
      expect(found).toContain('apt-get install libfaketime');
      expect(environment.caveats).toEqual([]);
    },
  );
});
