import { expect, it } from 'vitest';

import { Requests } from './requests.ts';

const LIMIT = 10;

/** Forwards a proposal, and answers it after `ticks`. Returns the tick at which the proposal was abandoned, or null. */
function answerAfter(requests: Requests, ticks: number): number | null {
  const name = requests.addProposal();
  let givenUpAt = null;
  for (let tick = 1; tick <= ticks; tick++)
    if (requests.tick(LIMIT, LIMIT).lostProposals.length > 0) givenUpAt = tick;
  requests.takeProposal(name);
  return givenUpAt;
}

it('the time limit of forwarded requests doubles after each late answer, up to eight times its initial value', () => {
  const requests = new Requests(1);
  expect([1, 2, 3, 4, 5].map(() => answerAfter(requests, 100))).toEqual([10, 20, 40, 80, 80]);
});

it('the time limit of forwarded requests stays extended while answers are slow, and returns to normal after quick answers', () => {
  const requests = new Requests(1);
  expect([25, 25, 25, 25, 25].map((ticks) => answerAfter(requests, ticks))).toEqual([
    10,
    20,
    null,
    null,
    null,
  ]);
  expect([1, 1, 100].map((ticks) => answerAfter(requests, ticks))).toEqual([null, null, 10]);
});
