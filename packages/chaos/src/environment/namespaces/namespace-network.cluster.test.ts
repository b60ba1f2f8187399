import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterAll, describe, expect, it } from 'vitest';

import { chooseEnvironment } from '../choose-environment.ts';
import { startRunner } from '../cleanup/start-runner.test.support.ts';
import { environmentContract } from '../testing/environment-contract.test.support.ts';
import { hasNamespaces } from '../testing/has-namespaces.test.support.ts';
import { standIn } from '../testing/stand-in.test.support.ts';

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
