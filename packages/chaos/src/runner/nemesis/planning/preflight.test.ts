import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { chooseEnvironment } from '../../environment/choose-environment.ts';
import { defineSystem } from '../../environment/define-system.ts';
import { executeExperiment } from '../../run/run-experiment.ts';
import { clientOf } from '../../run/testing/memory-store.test.support.ts';
import { nemesis } from '../make-nemesis.ts';

it('the preflight check reports the faults that cannot be injected, before any node starts', async () => {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-preflight-'));
  onTestFinished(() => rm(store, { recursive: true }));
  const system = defineSystem({ name: 'db', ports: { http: 80 }, command: () => ['never-started'] });
  const lines: string[] = [];
  const run = executeExperiment(
    {
      name: 'preflight',
      nodes: ['n1', 'n2'],
      workload: 'kv',
      seed: 1,
      timeLimitSeconds: 30,
      concurrency: 1,
      ratePerSecond: 1,
      client: clientOf(() => ({ type: 'fail' })),
      nemesis: nemesis({ faults: ['single'], except: ['partition', 'clock', 'jitter', 'narrow'] }),
      makeEnvironment: async (options) =>
        Object.assign(await chooseEnvironment('proxies', { ...options, system }), {
          start: () => Promise.reject(new Error('the start was reached')),
        }),
    },
    { store, output: { isTerminal: false, columns: 80, write: (line) => lines.push(line) } },
  );
  await expect(run).rejects.toThrow('the start was reached');
  expect(lines.filter((line) => line.startsWith('Cannot inject'))).toEqual([
    expect.stringMatching(/ latency, loss: .*--env docker/),
  ]);
});
