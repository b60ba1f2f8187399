import { expect, it } from 'vitest';

import { peerTimeoutsFor } from './peer-timeouts.ts';

it('a short election timeout does not shorten the peer timeouts, and a very long one does not delay a start by minutes', () => {
  expect(peerTimeoutsFor(30)).toEqual(peerTimeoutsFor(500));
  expect(peerTimeoutsFor()).toMatchObject({
    requestMs: 3000,
    busyMs: 5000,
    changeMs: 15_000,
    detectionMs: 1200,
  });
  expect(peerTimeoutsFor(600_000)).toEqual(peerTimeoutsFor(4000));
});

it.each([300, 600, 2000])(
  'with a round trip of %i ms and an election timeout of twice that, requests have enough time',
  (tripMs) => {
    const { requestMs, invitationMs, changeMs, additionMs } = peerTimeoutsFor(2 * tripMs);
    expect(requestMs).toBeGreaterThan(7 * tripMs);
    // The invited node probes the members and then asks a follower for admission. The follower asks the leader, and the
    // leader probes the invited node and commits the change.
    expect(invitationMs).toBeGreaterThan((4 * 7 + 2) * tripMs);
    expect(changeMs).toBeGreaterThanOrEqual(requestMs + invitationMs);
    expect(additionMs).toBeGreaterThanOrEqual(2 * requestMs + changeMs);
  },
);
