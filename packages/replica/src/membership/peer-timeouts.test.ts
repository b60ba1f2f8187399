import { expect, it } from 'vitest';

import { peerTimeoutsFor } from './peer-timeouts.ts';

it('the peer timeouts stay within bounds for very short and very long election timeouts', () => {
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
  'requests have enough time if the election timeout is twice the round trip of %i ms',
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
