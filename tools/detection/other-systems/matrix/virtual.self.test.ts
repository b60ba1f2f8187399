import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, it, onTestFinished } from 'vitest';

import { withWorkers } from './subjects.ts';
import { expectedOf, type Trial } from './trial.ts';

const TRIALS: readonly Trial[] = [
  { variant: 'correct', workload: 'set', node: 'n1', seed: 1, hasStatus: true },
  { variant: 'forgets-on-restart', workload: 'lock', node: 'n2', seed: 2, hasStatus: false },
  { variant: 'slow-failover-loses-acks', workload: 'register', node: 'n3', seed: 3, hasStatus: true },
  { variant: 'acks-before-replication', workload: 'bank', node: 'n1', seed: 1, hasStatus: true },
  { variant: 'deposed-leader-reads', workload: 'list-append', node: 'n1', seed: 3, hasStatus: true },
  { variant: 'non-atomic-transactions', workload: 'bank', node: 'n1', seed: 4, hasStatus: false },
];

it('a sample of the matrix has the expected verdicts in virtual time, and the same seed gives the same run', async () => {
  const store = await mkdtemp(join(tmpdir(), 'seaworthy-matrix-'));
  onTestFinished(() => rm(store, { recursive: true, force: true }));
  const finished = await withWorkers(store, async (run) => {
    const outcomes = [];
    for (const trial of [...TRIALS, ...TRIALS.slice(-1)]) outcomes.push({ trial, ...(await run(trial, 0)) });
    return outcomes;
  });
  expect(finished.slice(0, -1)).toMatchObject(TRIALS.map((trial) => ({ trial, verdict: expectedOf(trial) })));
  expect(finished.at(-1)).toEqual(finished.at(-2));
});
