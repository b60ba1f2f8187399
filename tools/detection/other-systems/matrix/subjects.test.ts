import { expect, it } from 'vitest';

import { runAll } from '../../driver/run-all.ts';
import { WORKLOADS } from './defects.ts';
import { matrixSubjects } from './subjects.ts';
import { clusterOf, NODES, type Trial } from './trial.ts';

it('the matrix tries a defect on each node, using only the workloads that the defect breaks', async () => {
  const trials: Trial[] = [];
  const selection = {
    defects: ['locks-expire'],
    workloads: WORKLOADS,
    nodes: NODES,
    seeds: 10,
    status: 'alternate',
  } as const;
  const subjects = matrixSubjects(selection, (trial) => {
    trials.push(trial);
    return Promise.resolve({ verdict: 'invalid', isCaught: true, seconds: 1 });
  });
  await runAll(subjects, { firstSeed: 1, jobs: 2 });
  expect(subjects.map(({ leastShare }) => leastShare)).toEqual([0.9, 0.9, 0.9]);
  expect(trials).toHaveLength(30);
  expect(new Set(trials.map(({ workload }) => workload))).toEqual(new Set(['lock']));
  expect(new Set(trials.map(({ node, hasStatus }) => `${node} ${hasStatus}`)).size).toBe(6);
});

it('the matrix makes the defective node the primary only for defects that concern the primary', () => {
  expect(clusterOf({ variant: 'forgets-on-restart', node: 'n3' }).primary).toBe('n3');
  expect(clusterOf({ variant: 'stale-replica', node: 'n3' }).primary).toBe('n1');
});
