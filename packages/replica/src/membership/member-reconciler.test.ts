import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it, vi } from 'vitest';

import { MemberReconciler, type MemberReconcilerOptions } from './member-reconciler.ts';
import { leaderStatus } from './node-status.test.support.ts';

it('a stopped reconciler does not retry its first read', () => {
  const clock = new VirtualClock();
  const read = vi.fn((done: (result: { ok: boolean }) => void) => done({ ok: false }));
  const node = { id: 'n1', read, status: leaderStatus, campaign: vi.fn(), subscribe: () => vi.fn() };
  new MemberReconciler({ node, clock } as unknown as MemberReconcilerOptions).stop();
  clock.advance(1000);
  expect(read).toHaveBeenCalledOnce();
});
