import { expect, it } from 'vitest';

import { decodeTransaction, encodeOutcomes, type Answer } from '../wire/index.ts';
import { putKeys } from './put-keys.ts';
import { found, item, leaseOf, scripted } from './scripted-backend.test.support.ts';

it("a put with ttlMs does not revoke the key's old lease if another write has just reused that lease", async () => {
  let [lease, oldLease, isDeleted] = [0, 0, false];
  const send = (body: Uint8Array): Promise<Answer> => {
    const { if: conditions, then } = decodeTransaction(body);
    const succeeded = conditions.every(({ operand }) => operand !== lease);
    const outcomes = (succeeded ? then : []).map((action) => {
      if (action.do === 'get') return found(item('key', 1, lease));
      if (action.do === 'put') [oldLease, lease] = [lease, action.lease];
      // The other write comes right after the client has found the old lease empty.
      if (action.do === 'lease') lease = oldLease;
      if (action.do === 'revoke') isDeleted = action.lease === lease;
      return leaseOf(lease, 1_000);
    });
    return Promise.resolve({
      succeeded,
      revision: 1,
      current: null,
      session: 0,
      result: encodeOutcomes(outcomes),
    });
  };
  const backend = { ...scripted(() => expect.unreachable()), query: send, transact: send };
  const { key, value } = item('key', 1);
  await putKeys(backend, { entries: [[key, value]] }, { ttlMs: 1_000 });
  const first = lease;
  await putKeys(backend, { entries: [[key, value]] }, { ttlMs: 1_000 });
  expect({ lease, isDeleted }).toEqual({ lease: first, isDeleted: false });
});
