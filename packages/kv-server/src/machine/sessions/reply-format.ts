import type { Reply } from '@seaworthy/client/wire';
import type { AnswerFormat } from '@seaworthy/replica/internal';

import { detached } from '../bytes.ts';

/** V8 keeps an array of up to this many bytes on its heap, and asking for its buffer would move it off. */
const HEAP_BYTES = 64;

/**
 * How sessions keep replies. Nearly all say no more than that a change was made, and are kept as its revision: an object for each
 * would live just long enough to be copied by the garbage collector.
 */
export const REPLY_FORMAT: AnswerFormat<Reply, number | Reply> = {
  pack: (reply) => revisionOf(reply) ?? withDetachedResult(reply),
  unpack: (packed) => (typeof packed === 'number' ? changed(packed) : packed),
  bytesIn(packed) {
    if (typeof packed === 'number') return 0;
    if (!packed.ok) return packed.refusal.message.length;
    return packed.answer.current?.value.length ?? packed.answer.result?.length ?? 0;
  },
};

/** The answer to a change that was made at `revision`. */
function changed(revision: number): Reply {
  return { ok: true, answer: { succeeded: true, revision, current: null, session: 0 } };
}

/** The revision of an answer that {@link changed} gives; null for any other. */
function revisionOf(reply: Reply): number | null {
  if (!reply.ok) return null;
  const { succeeded, revision, current, session, result } = reply.answer;
  return succeeded && current === null && session === 0 && result === undefined ? revision : null;
}

/** A short result shares a slab with the results of other requests, all of which its session would keep alive. */
function withDetachedResult(reply: Reply): Reply {
  if (!reply.ok) return reply;
  const { result } = reply.answer;
  if (result === undefined || result.length <= HEAP_BYTES) return reply;
  return { ok: true, answer: { ...reply.answer, result: detached(result) } };
}
