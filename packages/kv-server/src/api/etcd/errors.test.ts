import { expect, it } from 'vitest';

import { refusal } from '../../service/refusals.ts';
import { isAnswerTooLarge } from './deferred-reads.ts';
import { errorOf, failAfterChange } from './errors.ts';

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

it('"not capable" has the status that etcd gives it, and is not reported for a call that has changed the store', () => {
  const error = errorOf(refusal('upgrade_incomplete', 'wait'), false);
  expect(error).toMatchObject({ code: 'failedPrecondition', message: 'etcdserver: not capable' });
  expect(() => failAfterChange(error)).toThrow('request timed out');
});
