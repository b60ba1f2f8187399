import type { Reply } from '@seaworthy/client/wire';
import { expect, it } from 'vitest';

import { REPLY_FORMAT } from './reply-format.ts';

it("a session stores a copy of a transaction's result instead of retaining a shared buffer", () => {
  const result = new Uint8Array(4_096).fill(7).subarray(100, 200);
  const reply: Reply = {
    ok: true,
    answer: { succeeded: true, revision: 1, current: null, session: 0, result },
  };
  const kept = REPLY_FORMAT.unpack(REPLY_FORMAT.pack(reply));
  expect(kept).toEqual(reply);
  expect(kept.ok && kept.answer.result?.buffer.byteLength).toBe(result.length);
});
