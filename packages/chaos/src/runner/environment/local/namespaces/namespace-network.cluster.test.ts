import { execFile, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { programArgs } from '@seaworthy/test-support';
import { afterAll, describe, expect, it } from 'vitest';

import { chooseEnvironment } from '../../choose-environment.ts';
import { startRunner } from '../../process/cleanup/start-runner.test.support.ts';
import { environmentContract } from '../../testing/environment-contract.test.support.ts';
import { hasNamespaces } from '../../testing/has-namespaces.test.support.ts';
import { standIn } from '../../testing/stand-in.test.support.ts';

const HAS_NAMESPACES = hasNamespaces();

describe.runIf(HAS_NAMESPACES)('processes in network namespaces', () => {
  let directory: string;

  afterAll(() => rm(directory, { recursive: true }));

  environmentContract(async () => {
    directory = await mkdtemp(join(tmpdir(), 'seaworthy-namespaces-'));
    const options = { system: standIn(), nodes: ['n1', 'n2', 'n3'], runId: 'test', directory };
    return await chooseEnvironment('namespaces', options);
  });
});

it.runIf(HAS_NAMESPACES)('after SIGKILL of the runner, no process holds a namespace', async () => {
  const runner = await startRunner('namespaces');
  process.kill(runner.pid, 'SIGKILL');
  await runner.ended();
  expect(runner.folders()).toEqual(['kept', 'logs']);
});

const USER = process.getuid?.() === 0 ? { uid: 65_534, gid: 65_534 } : {};
const AS_USER = { ...USER, env: { PATH: '/usr/bin:/bin' } };
const CAN_READ =
  spawnSync(
    process.execPath,
    ['-e', 'fs.accessSync(process.argv[1])', fileURLToPath(import.meta.url)],
    AS_USER,
  ).status === 0;

it.runIf(CAN_READ && hasNamespaces(USER))(
  'a user without root gets namespaces, and stays that user in them',
  async () => {
    const runner = programArgs(new URL('unprivileged.test.support.ts', import.meta.url));
    const { stdout } = await promisify(execFile)(process.execPath, runner, AS_USER);
    const uid = USER.uid ?? process.getuid?.();
    expect(JSON.parse(stdout)).toEqual({ uid, setUp: `${uid};` });
  },
);
