import { ANSWER_HEADER_BYTES, answerBytes, writeAnswer, type Reply } from '@seaworthy/client/wire';
import type { AnswerFormat } from '@seaworthy/replica/internal';

import { keyToString } from '../bytes.ts';
import { decodeStoredReply, encodeStoredReply } from '../snapshot/stored-replies.ts';

/** An encoded reply up to this length is kept as a string, because a buffer has some 200 bytes of overhead. */
const SHORT_BYTES = 8_192;
/** Short answers are encoded here, because allocating a buffer for each would cost more than the encoding. */
const scratch = Buffer.alloc(SHORT_BYTES);

/** The revision of a change, or an encoded reply. A string has one character per byte. */
type Packed = number | string | Uint8Array;

/**
 * The form in which sessions keep replies. Nearly all replies say only that a change was made, and such a reply is
 * stored as just the change's revision. Any other reply is encoded. As objects, it would take several times the memory
 * that it counts for, and its bytes could be a view of a far larger buffer.
 */
export const REPLY_FORMAT: AnswerFormat<Reply, Packed> = {
  pack: (reply) => revisionOf(reply) ?? encode(reply),
  unpack,
  bytesIn(packed) {
    if (typeof packed === 'number') return 0;
    const isAnswer = (typeof packed === 'string' ? packed.charCodeAt(0) : packed[0]) === 0;
    const reply = isAnswer ? null : unpack(packed);
    return reply?.ok === false ? reply.refusal.message.length : packed.length - ANSWER_HEADER_BYTES;
  },
};

function encode(reply: Reply): string | Uint8Array {
  if (!reply.ok) return keyToString(encodeStoredReply(reply));
  const length = answerBytes(reply.answer);
  if (length > SHORT_BYTES) return encodeStoredReply(reply);
  writeAnswer(reply.answer, scratch, 0);
  return scratch.toString('latin1', 0, length);
}

function unpack(packed: Packed): Reply {
  if (typeof packed === 'number')
    return { ok: true, answer: { succeeded: true, revision: packed, current: null, session: 0 } };
  return decodeStoredReply(
    typeof packed === 'string' ? new Uint8Array(Buffer.from(packed, 'latin1')) : packed,
  );
}

/** The revision of a reply that says only that a change was made, and null for any other reply. */
function revisionOf(reply: Reply): number | null {
  if (!reply.ok) return null;
  const { succeeded, revision, current, session, result } = reply.answer;
  return succeeded && current === null && session === 0 && result === undefined ? revision : null;
}
