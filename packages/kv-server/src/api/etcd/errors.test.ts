import { expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { isAnswerTooLarge } from './deferred-reads.ts';
import { errorOf } from './errors.ts';

it('recognizes a large answer by its limit, whatever the message', () => {
  const tooLarge = refusal('transaction_too_large', 'reworded');
  expect(isAnswerTooLarge(errorOf({ ...tooLarge, limit: 'answer' }, false))).toBe(true);
  expect(isAnswerTooLarge(errorOf(tooLarge, false))).toBe(false);
});

it('explains the limit on leases, which etcd does not have', () => {
  const full = refusal('quota_exceeded', 'reworded');
  expect(errorOf({ ...full, limit: 'leases' }, false).message).toMatch(/exceeded: reworded$/);
  expect(errorOf(full, false).message).toMatch(/exceeded$/);
});
