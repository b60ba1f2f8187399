import { expect, it } from 'vitest';

import { policyOf, type NemesisMode } from './policy.ts';

const OPEN = { isOpenEnded: true };

it.each<[string, NemesisMode | undefined, Parameters<typeof policyOf>[1], string]>([
  ['the default faults', { faults: 'default' }, OPEN, 'paced short'],
  ['a time limit', { faults: 'default' }, {}, 'spread usual'],
  ['listed faults', { faults: 'listed' }, OPEN, 'spread usual'],
  [
    'a system that needs its majority',
    { faults: 'default' },
    { ...OPEN, keepsMajority: 'why' },
    'spread usual',
  ],
  ['a thorough run', { faults: 'listed', isThorough: true }, {}, 'thorough short'],
  [
    'a thorough run with an interval',
    { faults: 'default', isThorough: true, hasInterval: true },
    OPEN,
    'thorough interval',
  ],
  ['the stored plan of a thorough run', { faults: 'stored', isThorough: true }, {}, 'thorough usual'],
  ['a nemesis of the test', undefined, OPEN, 'spread usual'],
])('policyOf chooses the schedule and the gaps for %s', (_, mode, run, expected) => {
  const { schedule, gaps } = policyOf({ planningMode: mode }, run);
  expect(`${schedule} ${gaps}`).toBe(expected);
});
