import { expect, it } from 'vitest';

import type { RunEnd } from '../../history/run-notes.ts';
import { faultOf, recordedView } from '../../view/view-of.test.support.ts';
import { isRuleViolated } from './judge-rules.ts';

it('a crash after a total outage is a violation, unless an earlier release has excused it in a stored run', () => {
  const { view, at } = recordedView();
  const outage = faultOf({ effects: ['stops'], reach: 'all' });
  at(1).startFault(outage);
  at(2).stopFault(outage);
  at(3).note({ kind: 'crash', node: 'n1', description: 'n1 exited' });
  expect(isRuleViolated(view)).toBe(true);
  const end: RunEnd = {
    events: 5,
    nemeses: [],
    minOperations: 0,
    succeeded: 0,
    troubles: ['the system took no write'],
    troubleCodes: ['needs_operator'],
    wasStopped: false,
  };
  at(4).note({ kind: 'phase', description: '', phase: 'end', end });
  expect(isRuleViolated(view)).toBe(false);
});
