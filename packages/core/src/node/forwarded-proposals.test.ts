import { expect, it } from 'vitest';

import { logIndex, term } from '../raft/types.ts';
import { ForwardedProposals } from './forwarded-proposals.ts';

it('two forwarded proposals are both settled if two leaders have given them the same index', () => {
  const forwarded = new ForwardedProposals<string>();
  const outcomes: string[] = [];
  for (const [id, name] of ['first', 'second'].entries()) {
    forwarded.asked(id, [(outcome) => outcomes.push(`${name} ${outcome.ok ? 'ok' : outcome.error.code}`)]);
    forwarded.appended(id, logIndex(5), term(id + 1), logIndex(3));
  }
  forwarded.applied(
    { index: logIndex(5), term: term(2), kind: 'command', data: new Uint8Array(1) },
    'result',
  );
  expect(outcomes).toEqual(['first outcome_unknown', 'second ok']);
});
