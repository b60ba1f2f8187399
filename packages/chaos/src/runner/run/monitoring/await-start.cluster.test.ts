import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { chooseEnvironment } from '../../environment/choose-environment.ts';
import { defineSystem } from '../../environment/define-system.ts';
import { executeExperiment } from '../run-experiment.ts';

async function run(script: string, startTimeoutMs: number): Promise<unknown> {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-start-'));
  onTestFinished(() => rm(store, { recursive: true }));
  const system = defineSystem({
    name: 'broken',
    ports: { client: 7000 },
    command: ({ id }) => (id === 'n1' ? ['sleep', '600'] : ['sh', '-c', script]),
    status: () => Promise.reject(new Error('no quorum')),
  });
  return await executeExperiment(
    {
      name: 'broken',
      nodes: ['n1', 'n2'],
      seed: 1,
      workload: 'register',
      startTimeoutMs,
      timeLimitSeconds: 1,
      concurrency: 1,
      ratePerSecond: 1,
      makeEnvironment: (options) => chooseEnvironment('local', { ...options, system }),
      client: () => ({ invoke: () => ({ type: 'fail' }) }),
    },
    { store },
  ).catch((error: unknown) => error);
}

it.each([
  [
    'echo unknown flag >&2; exit 2',
    /^n2 did not come up: .* exit code 2; .*n2\.log ends with:\n {2}unknown flag$/,
  ],
  ['true', /^n2 did not come up: .* exit code 0; see .*n2\.log$/],
])('a node that runs `%s` ends the run without waiting for the other nodes', async (script, message) => {
  expect(await run(script, 3_600_000)).toMatchObject({
    code: 'environment_failed',
    message: expect.stringMatching(message) as unknown,
  });
});

it('a run fails with the error of the status call if a node never answers', async () => {
  expect(await run('sleep 600', 300)).toMatchObject({
    code: 'environment_failed',
    message: expect.stringContaining('n1 did not come up: it does not answer status (no quorum)') as unknown,
  });
});
