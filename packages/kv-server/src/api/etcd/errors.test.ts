import { expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { isAnswerTooLarge } from './deferred-reads.ts';
import { errorOf } from './errors.ts';

it("an oversized answer is recognized by the refusal's limit field, whatever the message says", () => {
  const tooLarge = refusal('transaction_too_large', 'reworded');
  expect(isAnswerTooLarge(errorOf({ ...tooLarge, limit: 'answer' }, false))).toBe(true);
  expect(isAnswerTooLarge(errorOf(tooLarge, false))).toBe(false);
});

it('the error for too many leases includes an explanation, because etcd has no such limit', () => {
  const full = refusal('quota_exceeded', 'reworded');
  expect(errorOf({ ...full, limit: 'leases' }, false).message).toMatch(/exceeded: reworded$/);
  expect(errorOf(full, false).message).toMatch(/exceeded$/);
});
