import { describe, expect, it } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { numberOfLease, type KeyItem } from '../wire/index.ts';
import { Draft } from './draft.ts';
import { Lease } from './lease.ts';
import { holderOf } from './lock-holder.ts';
import { Lock } from './lock.ts';
import { found, foundBy, item, leaseOf, PLAIN, scripted } from './scripted-backend.test.support.ts';
import { TransactionDeadline } from './transaction-deadline.ts';

/** A store in which lease 7 is granted and keys are put at revision 9. */
const storeWith = (...items: KeyItem[]) =>
  scripted((action) => {
    if (action.do === 'get') return { revision: 9, outcome: foundBy(action, items) };
    if (action.do === 'put') return { revision: 9, outcome: { did: 'put', previous: null } };
    return { revision: 8, outcome: leaseOf(7, 1_000) };
  });

describe('a lock', () => {
  it('does not wait for other locks and keys whose names start with its name', async () => {
    const own = item('jobs/00000000000007', 9, 7);
    const backend = storeWith(item('jobs/00000000000003', 2), item('jobs/1/00000000000005', 3, 5), own);
    const lock = await backend.clock.until(Lock.acquire({ backend, encoding: PLAIN, name: 'jobs' }, {}));
    expect(lock.token).toBe(9);
    expect((await holderOf({ backend, encoding: PLAIN, name: 'jobs' }, {}))?.createRevision).toBe(9);
    await lock.release();
  });

  it('keeps waiting for its turn if the history is compacted during the wait', async () => {
    const own = item('jobs/00000000000007', 9, 7);
    let line = [item('jobs/00000000000003', 2, 3), own];
    const backend = scripted(
      (action) => {
        if (action.do === 'get') return { revision: 9, outcome: foundBy(action, line) };
        if (action.do === 'put') return { revision: 9, outcome: { did: 'put', previous: null } };
        return { revision: 8, outcome: leaseOf(7, 1_000) };
      },
      () => {
        if (line.length === 1) return { promise: new Promise(() => undefined), stop: () => undefined };
        line = [own];
        const error = new SeaworthyError('compacted', 'history begins at 12', { since: 12 });
        return { promise: Promise.reject(error), stop: () => undefined };
      },
    );
    const lock = await backend.clock.until(Lock.acquire({ backend, encoding: PLAIN, name: 'jobs' }, {}));
    expect(lock.token).toBe(9);
    await lock.release();
  });

  it.each([
    ['its Go library', 'jobs/1f', 31],
    ['the elections of etcd3', 'jobs/31', 31],
    ['an id of 63 bits', 'jobs/694d7a2b3c4d5e6f', numberOfLease(0x694d7a2b3c4d5e6fn)],
    ['such an id in decimal', 'jobs/7587869753155676431', numberOfLease(7587869753155676431n)],
    ['a negative id', 'jobs/-1f', numberOfLease(-31)],
  ])('recognizes an etcd client as its holder: %s', async (_, key, lease) => {
    const backend = storeWith(item('jobs/7', 1, 12), item(key, 2, lease), item('jobs/00000000000007', 9, 7));
    expect((await holderOf({ backend, encoding: PLAIN, name: 'jobs' }, {}))?.key).toBe(key);
  });

  it('is lost if its key was deleted, even if the deletion has been compacted away', async () => {
    let line = [item('jobs/00000000000007', 9, 7)];
    const backend = scripted(
      (action) => {
        if (action.do === 'get') return { revision: 12, outcome: foundBy(action, line) };
        if (action.do === 'put') return { revision: 9, outcome: { did: 'put', previous: null } };
        return { revision: 8, outcome: leaseOf(7, 1_000) };
      },
      () => {
        line = [];
        return { promise: Promise.reject(new SeaworthyError('compacted', 'gone')), stop: () => undefined };
      },
    );
    const lock = await backend.clock.until(Lock.acquire({ backend, encoding: PLAIN, name: 'jobs' }, {}));
    await backend.clock.advance(1);
    expect(lock.signal.reason).toMatchObject({ code: 'lease_not_found' });
  });

  it('is not granted to a waiter whose lease ended while it waited', async () => {
    const backend = storeWith();
    await expect(
      backend.clock.until(Lock.acquire({ backend, encoding: PLAIN, name: 'jobs' }, {})),
    ).rejects.toMatchObject({
      code: 'lease_not_found',
    });
  });
});

describe('a lease', () => {
  it('is lost only when its TTL has run out, however early a renewal failed', async () => {
    const backend = scripted(({ do: what }) => {
      if (what === 'renew') throw new Error('no');
      return { revision: 1, outcome: leaseOf(7, 1_000) };
    });
    const { clock } = backend;
    const begun = Lease.begin(backend, PLAIN, { ttlMs: 1_000 });
    // The answer takes a long time to arrive.
    clock.freeze(500);
    const lease = await begun;
    await clock.advance(499);
    expect(lease.signal.aborted).toBe(false);
    await clock.advance(1);
    expect(lease.signal.aborted).toBe(true);
  });
});

describe('a transaction that reads an empty store', () => {
  it('does not see later writes', async () => {
    let revision = 0;
    const backend = scripted(() => ({ revision, outcome: revision === 0 ? found() : found(item('b', 1)) }));
    const draft = new Draft(backend, PLAIN, new TransactionDeadline(backend, {}));
    expect(await draft.get('a')).toBeNull();
    revision = 1;
    expect(await draft.get('b')).toBeNull();
  });
});
