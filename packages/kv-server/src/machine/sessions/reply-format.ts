import type { Answer, Reply } from '@seaworthy/client/wire';
import type { AnswerFormat } from '@seaworthy/replica/internal';

import { keyToString } from '../bytes.ts';

/** V8 keeps an array of up to this many bytes on its heap, and asking for its buffer would move it off. */
const HEAP_BYTES = 64;
/** A longer result has a buffer of its own. */
const SLAB_BYTES = 4_096;

/** An answer whose result is a string of one character per byte. */
type ShortAnswer = Omit<Answer, 'result'> & { readonly result: string };

/**
 * The form in which sessions keep replies. Nearly all replies say only that a change was made, and are kept as that
 * change's revision. An object for each reply would live just long enough to be copied by the garbage collector.
 */
export const REPLY_FORMAT: AnswerFormat<Reply, number | ShortAnswer | Reply> = {
  pack: (reply) => revisionOf(reply) ?? shortAnswerOf(reply) ?? reply,
  unpack(packed) {
    if (typeof packed === 'number') return changed(packed);
    if ('ok' in packed) return packed;
    return { ok: true, answer: { ...packed, result: new Uint8Array(Buffer.from(packed.result, 'latin1')) } };
  },
  bytesIn(packed) {
    if (typeof packed === 'number') return 0;
    if ('ok' in packed && !packed.ok) return packed.refusal.message.length;
    const { current, result } = 'ok' in packed ? packed.answer : packed;
    return current?.value.length ?? result?.length ?? 0;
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

/**
 * A short result shares a slab with the results of other requests, all of which its session would keep alive. A string
 * is the cheapest copy: a buffer would be allocated outside the heap.
 */
function shortAnswerOf(reply: Reply): ShortAnswer | null {
  if (!reply.ok) return null;
  const { result } = reply.answer;
  if (result === undefined || result.length <= HEAP_BYTES || result.length > SLAB_BYTES) return null;
  return { ...reply.answer, result: keyToString(result) };
}
