// Encodes and decodes the replies that sessions keep. Members of different releases must write the same bytes, so a
// refusal is stored without its `limit`.
import { decodeReply, encodeAnswer, encodeRefusal, type Reply } from '@seaworthy/client/wire';

import { withoutLimit, type Limit, type LimitRefusal } from '../refused.ts';

const STORED_LIMITS: readonly (readonly [Limit, RegExp])[] = [
  ['answer', /^the answer would have more than/],
  ['leases', /^the store has \d+ leases already/],
];

export function encodeStoredReply(reply: Reply): Uint8Array {
  return reply.ok ? encodeAnswer(reply.answer) : encodeRefusal(withoutLimit(reply.refusal));
}

export function decodeStoredReply(bytes: Uint8Array): Reply {
  const reply = decodeReply(bytes);
  if (reply.ok) return reply;
  const [limit] = STORED_LIMITS.find(([, sentence]) => sentence.test(reply.refusal.message)) ?? [];
  const refusal: LimitRefusal = { ...reply.refusal, ...(limit !== undefined && { limit }) };
  return { ok: false, refusal };
}
