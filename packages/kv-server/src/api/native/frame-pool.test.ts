import { encodeRefusal, encodeReplies, type OutgoingReply } from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { FramePool } from './frame-pool.ts';

describe('the frame pool', () => {
  it.each([1, 256, 257, 65_536, 1_048_576])(
    'reuses a buffer of %i bytes, but only after the buffer has been returned',
    (length) => {
      const pool = new FramePool();
      const first = pool.take(length);
      expect(first.length).toBe(length);
      expect(pool.take(length).buffer === first.buffer).toBe(false);
      pool.give(first);
      expect(pool.take(length).buffer === first.buffer).toBe(true);
      expect(pool.take(length).buffer === first.buffer).toBe(false);
    },
  );

  it('keeps at most 4 MiB of free buffers', () => {
    const pool = new FramePool();
    const takeMany = (): Uint8Array[] => Array.from({ length: 128 }, () => pool.take(65_536));
    const sent = takeMany();
    for (const frame of sent) pool.give(frame);
    const known = new Set(sent.map(({ buffer }) => buffer));
    expect(takeMany().filter(({ buffer }) => known.has(buffer)).length).toBe(64);
  });

  it('never leaks bytes that were sent to another client', () => {
    const plain = { succeeded: true, revision: 3, current: null, session: 0 };
    const current = { value: Uint8Array.of(1, 2), createRevision: 1, modRevision: 2, version: 2 };
    const replies: OutgoingReply[] = [
      { id: 1, answer: plain },
      { id: 2, answer: { ...plain, current } },
      { id: 3, answer: { ...plain, session: 7 } },
      { id: 4, answer: { ...plain, result: Uint8Array.of(9) } },
      { id: 5, answer: null, refusal: encodeRefusal(refusal('busy', 'later')) },
    ];
    const fresh = encodeReplies(replies);
    const pool = new FramePool();
    pool.give(pool.take(fresh.length).fill(0xff));
    expect([...encodeReplies(replies, pool.take)]).toEqual([...fresh]);
  });
});
