import { describe, expect, it, vi } from 'vitest';
import { seededRandom } from '../bench/random.ts';
import { SeaworthyError } from '../errors.ts';
import { MAX_TIMER_MS } from '../options.ts';
import { VirtualClock } from '../testing/virtual-clock.test.support.ts';
import { encodeOutcomes, type Answer } from '../wire/index.ts';
import { encodingOf, type Backend } from './backend.ts';
import { Lease } from './lease.ts';
import { leaseOf, PLAIN, scripted } from './scripted-backend.test.support.ts';

const GRANTED: Answer = {
  succeeded: true,
  revision: 1,
  current: null,
  session: 0,
  result: encodeOutcomes([{ did: 'lease', lease: 7, ttlMs: 9_000, leftMs: 9_000, keys: [] }]),
};

describe('a lease', () => {
  it('is lost only when its TTL has run out, however quickly its renewals fail', async () => {
    const clock = new VirtualClock();
    let lostAt = 0;
    let isReachable = true;
    const transact = async (): Promise<Answer> => {
      // Once the server is unreachable, each renewal takes 500 ms and then fails.
      if (isReachable) return GRANTED;
      clock.freeze(500);
      throw new SeaworthyError('quota_exceeded', 'for the test');
    };
    const backend: Backend = {
      cluster: () => new AbortController().signal,
      transact,
      renew: transact,
      query: transact,
      timeoutMs: 5_000,
      clock,
      extensions: 0,
      isTransferring: () => false,
      watch: () => ({ promise: Promise.resolve(), stop: () => undefined }),
      tryWatch: () => Promise.resolve(),
      random: seededRandom(1),
      end: new AbortController().signal,
    };
    const lease = await Lease.begin(backend, encodingOf(new Uint8Array(0)), { ttlMs: 9_000 });
    lease.signal.addEventListener('abort', () => (lostAt = clock.monotonicNow()));
    isReachable = false;
    await clock.advance(20_000);
    expect(lostAt).toBe(9_000);
  });

  it('is lost when its client is closed, because it is no longer renewed', async () => {
    const end = new AbortController();
    const backend = { ...scripted(() => ({ revision: 1, outcome: leaseOf(7, 9_000) })), end: end.signal };
    const lease = await Lease.begin(backend, PLAIN, { ttlMs: 9_000 });
    end.abort();
    await backend.clock.advance(1);
    expect(lease.signal.reason).toMatchObject({ code: 'closed' });
  });

  it('with a TTL of a year is renewed within the longest delay that a timer supports', async () => {
    const ttlMs = 365 * 86_400_000;
    const backend = scripted(() => ({ revision: 1, outcome: leaseOf(7, ttlMs) }));
    const transact = vi.fn(backend.transact);
    await Lease.begin({ ...backend, transact, renew: transact }, PLAIN, { ttlMs });
    await backend.clock.advance(MAX_TIMER_MS);
    expect(transact.mock.calls[1]?.[1]).toMatchObject({ timeoutMs: MAX_TIMER_MS });
  });
});
