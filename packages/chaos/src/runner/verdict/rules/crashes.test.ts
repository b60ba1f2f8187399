import { expect, it } from 'vitest';

import { faultOf, recordedView } from '../../view/view-of.test.support.ts';
import { concludeRun } from '../conclude-run.ts';

it('a crash in a random round names the last strikes, and the last strike on the crashed node', () => {
  const { view, at } = recordedView();
  const steps = ['n1 killed', 'n2 paused', 'n3 killed', 'n3 started', 'n1 paused', 'n3 paused'].map(
    (description, place) => ({ description, time: (11 + place) * 1e9 }),
  );
  const round = faultOf({ description: 'random kills and pauses', effects: ['overlaps-at-random'] });
  at(10).startFault(round);
  at(15.5).note({ kind: 'crash', node: 'n2', description: 'n2 exited' });
  at(20).stopFault({ ...round, steps });
  const { reasons } = concludeRun({
    view,
    history: [],
    checks: [],
    clocks: [],
    runErrors: [],
    runCheckers: [],
    requirements: { nemeses: [], minOperations: 0 },
  });
  expect(reasons[0]).toMatch(/n2 paused at 12.*n3 started at 14.*n1 paused at 15.*, during random kills and/);
  expect(reasons[0]).not.toMatch(/n1 killed|n3 paused/);
});
