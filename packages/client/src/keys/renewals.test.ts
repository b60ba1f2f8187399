import { describe, expect, it, vi } from 'vitest';

import { SeaworthyError } from '../errors.ts';
import { onAbort } from '../util/abort.ts';
import { decodeTransaction, renewalOf, toTransaction } from '../wire/index.ts';
import type { Backend, RequestOptions, TransactionPlan } from './backend.ts';
import { Lease } from './lease.ts';
import { renew, sharedRenewalIn } from './renewals.ts';
import { leaseOf, PLAIN, scripted } from './scripted-backend.test.support.ts';

type Hook = (leases: readonly number[], options: RequestOptions) => Promise<void> | void;

/** A store in which lease 9 has ended. `before` can delay or fail a request that renews leases. */
function setUp(before: Hook = () => undefined) {
  let granted = 0;
  const store = scripted((action) => {
    const lease = action.do === 'renew' || action.do === 'revoke' ? action.lease : ++granted;
    return { revision: 5, outcome: leaseOf(lease, lease === 9 ? 0 : 9_000) };
  });
  const requests: (readonly number[])[] = [];
  const transact: Backend['transact'] = async (body, options) => {
    const leases = decodeTransaction(body).then.flatMap((each) => (each.do === 'renew' ? [each.lease] : []));
    if (leases.length > 0) {
      requests.push(leases);
      await before(leases, options);
    }
    return await store.transact(body, options);
  };
  return { backend: { ...store, transact, renew: transact }, requests };
}

describe('calls that renew a lease', () => {
  it('share transactions of up to 64 renewals, and each gets the result for its own lease', async () => {
    const { backend, requests } = setUp();
    const leases = Array.from({ length: 100 }, (_, at) => at + 1);
    const results = await Promise.all(leases.map((lease) => renew(backend, 'call', lease, {})));
    expect(requests).toEqual([leases.slice(0, 64), leases.slice(64)]);
    expect(results).toEqual(
      leases.map((id) => ({ succeeded: true, revision: 5, results: [leaseOf(id, id === 9 ? 0 : 9_000)] })),
    );
  });

  it.each(['permission_denied', 'refused'] as const)(
    'fail with %s only for the refused lease',
    async (code) => {
      const { backend } = setUp((leases) => {
        if (leases.includes(2)) throw new SeaworthyError(code, 'for the test');
      });
      const outcomes = await Promise.allSettled([1, 2, 3].map((lease) => renew(backend, 'call', lease, {})));
      expect(outcomes).toMatchObject([
        { status: 'fulfilled' },
        { reason: { code } },
        { status: 'fulfilled' },
      ]);
    },
  );

  it('are not sent again if their outcome is unknown', async () => {
    const { backend, requests } = setUp(() => {
      throw new SeaworthyError('outcome_unknown', 'for the test', { outcome: 'unknown' });
    });
    const outcomes = await Promise.allSettled([1, 2].map((lease) => renew(backend, 'call', lease, {})));
    expect(outcomes).toMatchObject([{ reason: { outcome: 'unknown' } }, { reason: { outcome: 'unknown' } }]);
    expect(requests).toEqual([[1, 2]]);
  });

  it('share nothing if they have a signal, a timeout or a span, or do more than renew one lease', () => {
    const { backend } = setUp();
    const one = renewalOf([7]);
    expect(sharedRenewalIn(backend, one, {})).toBe(7);
    expect(sharedRenewalIn(backend, one, { timeoutMs: 100 })).toBeNull();
    expect(sharedRenewalIn(backend, one, { signal: new AbortController().signal })).toBeNull();
    expect(sharedRenewalIn({ ...backend, isTraced: true }, one, {})).toBeNull();
    const plans: TransactionPlan[] = [
      { then: [{ revoke: 7 }] },
      { then: [{ renew: 7 }, { renew: 8 }] },
      { if: [{ of: 'a', exists: true }], then: [{ renew: 7 }] },
      { then: [{ renew: 7 }], else: [{ revoke: 7 }] },
    ];
    for (const plan of plans) expect(sharedRenewalIn(backend, toTransaction(plan, PLAIN), {})).toBeNull();
  });
});

describe('leases whose renewals are due together', () => {
  /** Begins two leases, and runs their timers for the first renewal in one tick of the event loop. */
  async function twoLeases(before?: Hook) {
    const { backend, requests } = setUp(before);
    const { clock } = backend;
    const begin = (): Promise<Lease> => Lease.begin(backend, PLAIN, { ttlMs: 9_000 });
    const [first, second] = [await begin(), await begin()];
    const deferred: (() => void)[] = [];
    const defer = vi.spyOn(clock, 'defer').mockImplementation((run) => void deferred.push(run));
    await clock.advance(3_000);
    defer.mockRestore();
    for (const run of deferred) run();
    await clock.advance(1);
    return { clock, requests, first, second };
  }

  it('share a transaction', async () => {
    const { requests, first, second } = await twoLeases();
    expect(requests).toEqual([[1, 2]]);
    expect([Lease.leftMs(first), Lease.leftMs(second)]).toEqual([8_999, 8_999]);
  });

  it('keep one lease alive if the other is released during the request', async () => {
    const { clock, requests, first, second } = await twoLeases(async (leases, { signal }) => {
      if (!leases.includes(1)) return;
      if (signal?.aborted === false) await new Promise<void>((resolve) => void onAbort(signal, resolve));
      throw new SeaworthyError('aborted', 'for the test', { outcome: 'unknown' });
    });
    await first.release();
    await clock.advance(1);
    expect(requests).toContainEqual([2]);
    expect(Lease.leftMs(second)).toBe(8_998);
  });

  it('wait no longer than the lease with the least time left, and the others then get the rest of theirs', async () => {
    const timeouts: unknown[] = [];
    const { backend } = setUp((leases, { timeoutMs = 0 }) => {
      timeouts.push([leases, timeoutMs]);
      if (leases.length === 1) return;
      backend.clock.freeze(timeoutMs);
      throw new SeaworthyError('timeout', 'for the test');
    });
    void renew(backend, 'urgent', 1, { timeoutMs: 6_000 });
    void renew(backend, 'urgent', 2, { timeoutMs: 2_000 });
    await backend.clock.advance(1);
    expect(timeouts).toEqual([
      [[1, 2], 2_000],
      [[1], 4_000],
      [[2], 1],
    ]);
  });
});
