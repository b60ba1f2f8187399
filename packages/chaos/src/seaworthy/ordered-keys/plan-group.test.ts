import { expect, it } from 'vitest';

import { planGroups } from '../../runner/run/load/plan-groups.ts';
import type { Experiment } from '../../runner/run/setup/experiment.ts';
import { planOrderedKeys } from './plan-group.ts';

/** The name, the processes and the rate of each group. */
function groupsOf(fields: object): (string | number)[][] {
  const experiment = { workload: 'kv', concurrency: 9, ratePerSecond: 100, ...fields } as Experiment;
  const groups = planGroups(experiment, planOrderedKeys(experiment));
  return groups.map((group) => [group.workload.name, group.processes, group.ratePerSecond]);
}

it('extraWorkloads adds a group for ordered keys and one for transactions', () => {
  expect(groupsOf({ extraWorkloads: ['txn', 'watch', 'lease', 'fenced-lock', 'list-append'] })).toEqual([
    ['kv', 9, 100],
    ['ordered-keys', 7, 42],
    ['list-append', 6, 20],
  ]);
});

it.each(['lock', 'fenced-lock'])(
  '%s as the only workload gets all processes, plus an extra process that watches all keys',
  (workload) => {
    expect(groupsOf({ workload })).toEqual([
      ['kv', 0, 0],
      ['ordered-keys', 10, 100],
    ]);
  },
);

it('the name lock selects the general lock workload if the test has its own client', () => {
  expect(groupsOf({ workload: 'lock', client: () => undefined })).toEqual([['lock', 9, 100]]);
});
