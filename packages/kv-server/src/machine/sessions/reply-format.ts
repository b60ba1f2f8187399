import type { Answer, Reply } from '@seaworthy/client/wire';
import type { AnswerFormat } from '@seaworthy/replica/internal';

import { keyToString } from '../bytes.ts';

/**
 * V8 stores a typed array of up to this many bytes on its own heap. Accessing the array's buffer would move the data
 * off that heap.
 */
const HEAP_BYTES = 64;
/** A result that is longer than this has a buffer of its own instead of sharing a slab. */
const SLAB_BYTES = 4_096;

/** An answer whose result is a string of one character per byte. */
type ShortAnswer = Omit<Answer, 'result'> & { readonly result: string };

/**
 * The form in which sessions keep replies. Nearly all replies say only that a change was made, and such a reply is
 * stored as just the change's revision. If each reply were an object, it would live just long enough for the garbage
 * collector to have to copy it.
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

/** Returns the revision of a reply that {@link changed} could have produced, and null for any other reply. */
function revisionOf(reply: Reply): number | null {
  if (!reply.ok) return null;
  const { succeeded, revision, current, session, result } = reply.answer;
  return succeeded && current === null && session === 0 && result === undefined ? revision : null;
}

/**
 * Copies a short result into a string. A short result shares a slab of memory with the results of other requests, so a
 * session that kept the result would keep the whole slab alive. A string is the cheapest copy, because a buffer would
 * be allocated outside the heap.
 */
function shortAnswerOf(reply: Reply): ShortAnswer | null {
  if (!reply.ok) return null;
  const { result } = reply.answer;
  if (result === undefined || result.length <= HEAP_BYTES || result.length > SLAB_BYTES) return null;
  return { ...reply.answer, result: keyToString(result) };
}
