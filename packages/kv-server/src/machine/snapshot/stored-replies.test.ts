import { expect, it } from 'vitest';

import { refusal, refusalOf } from '../replies.ts';
import { tooManyLeases } from '../transactions/limits.ts';
import { decodeStoredReply, encodeStoredReply } from './stored-replies.ts';

it.each([
  refusalOf(tooManyLeases(5)),
  refusal('transaction_too_large', 'the answer would have more than 9 bytes', { limit: 'answer' }),
  refusal('compacted', 'revision 1 is compacted', { since: 2 }),
])('a refusal\'s "limit" field is not stored, but is recovered on decoding: case %#', (reply) => {
  const bytes = encodeStoredReply(reply);
  expect(Buffer.from(bytes).toString()).not.toContain('limit');
  expect(decodeStoredReply(bytes)).toEqual(reply);
});
