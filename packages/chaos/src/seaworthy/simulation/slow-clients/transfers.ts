import { isSeaworthyError, type CallOptions } from '@seaworthy/client';

import { attempt } from '../features/host.ts';
import type { SlowClients } from '../plan.ts';
import { judgeFailure, type SlowClient } from './slow-client.ts';

/** A key whose value always has the size that the plan's `valueBytes` gives. */
export const LONG_KEY = 'long';
/** A key with a value of the same size, which is written only once. */
export const WATCHED_KEY = 'watched';
/**
 * Enough round trips for handshakes with three nodes, for opening a session and for the call itself, with some to
 * spare.
 */
const ROUND_TRIPS = 12;
/** An allowance for disks, replication and backoff. */
const SERVER_MS = 1_000;
/** The client's default timeout, and the maximum to which long transfers extend it. */
const DEFAULT_TIMEOUT_MS = 5_000;
const EXTENDED_TIMEOUT_MS = 120_000;
/**
 * The lowest bandwidth at which the default timeout is tested. On a slower link, calls that are too small to extend the
 * timeout can keep the link busy for longer than the timeout.
 */
const DEFAULT_MIN_BITS_PER_SECOND = 256_000;
const LEASE_TTL_MS = 10_000;

/** The time that a call needs on an idle link, not counting the time to transfer its bytes. */
export function latencyBoundMs({ roundTripMs }: SlowClients): number {
  return Math.ceil(ROUND_TRIPS * roundTripMs + SERVER_MS);
}

/**
 * A deadline that is long enough for any call. It allows for the call to wait behind all other calls, once in each
 * direction.
 */
export function callBoundMs(settings: SlowClients): number {
  const { parallelCalls, valueBytes, bitsPerSecond } = settings;
  return Math.ceil((2 * parallelCalls * valueBytes * 8_000) / bitsPerSecond) + latencyBoundMs(settings);
}

/** Reads and writes long and short values until the plan's end, while the client holds a lease. */
export async function transferWithLease(slow: SlowClient): Promise<void> {
  const { client, host, settings } = slow;
  const ttlMs = Math.max(LEASE_TTL_MS, 2 * latencyBoundMs(settings));
  const beganMs = host.nowMs;
  const lease = await attempt(client.lease({ ttlMs, timeoutMs: latencyBoundMs(settings) }));
  if (isSeaworthyError(lease)) return judgeFailure(slow, 'the grant of a lease', beganMs, lease);
  lease.signal.addEventListener('abort', () =>
    judgeFailure(slow, 'the renewal of a lease', host.nowMs - ttlMs, lease.signal.reason),
  );
  await inParallel(slow, () => host.random.pick(['long get', 'long put', 'short get', 'short put']));
  await lease.release();
}

/**
 * Keeps the link busy with downloads, so that the client's first write must open its session while those downloads are
 * in the way.
 */
export function transferWithLateWrites(slow: SlowClient): Promise<void> {
  return inParallel(slow, (caller, turn) => (caller === 0 && turn > 0 ? 'short put' : 'long get'));
}

/** Repeatedly opens a watch, and receives the change of {@link WATCHED_KEY} at revision `since` through it. */
export async function transferByWatch(slow: SlowClient, since: number): Promise<void> {
  const { client, host, settings, run } = slow;
  const boundMs = callBoundMs({ ...settings, parallelCalls: 1 });
  const receive = async (signal: AbortSignal): Promise<string | null> => {
    for await (const { modRevision } of client.watch({ key: WATCHED_KEY, since, signal }))
      if (modRevision === since) return null;
    return `no event within ${boundMs} ms`;
  };
  while (settings.parallelCalls > 0 && host.nowMs < run.plan.durationMs) {
    const beganMs = host.nowMs;
    const failure = await attempt(host.within(boundMs, receive));
    if (failure === null) run.exercised.slowTransfers++;
    else judgeFailure(slow, 'a watch of a long value', beganMs, failure);
    await host.wait(boundMs);
  }
}

type Kind = `${'long' | 'short'} ${'get' | 'put'}`;

async function inParallel(slow: SlowClient, choose: (caller: number, turn: number) => Kind): Promise<void> {
  const { host, settings, run } = slow;
  const callers = Array.from({ length: settings.parallelCalls }, async (_, caller) => {
    for (let turn = 0; host.nowMs < run.plan.durationMs; turn++) {
      await host.wait(1 + host.random.below(1_000));
      await call(slow, choose(caller, turn));
    }
  });
  await Promise.all(callers);
}

async function call(slow: SlowClient, kind: Kind): Promise<void> {
  const { name, host, settings, run } = slow;
  const boundMs = callBoundMs(settings);
  const fitsDefault =
    settings.bitsPerSecond >= DEFAULT_MIN_BITS_PER_SECOND &&
    latencyBoundMs(settings) <= DEFAULT_TIMEOUT_MS &&
    boundMs <= EXTENDED_TIMEOUT_MS;
  const timeoutMs = fitsDefault && host.random.chance(0.5) ? undefined : boundMs;
  const what = `a ${kind} with ${timeoutMs === undefined ? 'the default timeout' : `a timeout of ${timeoutMs} ms`}`;
  const beganMs = host.nowMs;
  run.note(`${name} begins ${what}`);
  const result = await attempt(send(slow, kind, { timeoutMs }));
  if (isSeaworthyError(result)) {
    judgeFailure(slow, what, beganMs, result);
    // Wait before the next call, because the failed call's bytes may still be in transit. The bound allows for only one
    // call per caller.
    return await host.wait(boundMs);
  }
  run.note(`${name} ends ${what}`);
  run.exercised.operations++;
  if (kind.startsWith('long')) run.exercised.slowTransfers++;
}

function send({ client, settings }: SlowClient, kind: Kind, options: CallOptions): Promise<unknown> {
  const [key, bytes] = kind.startsWith('long') ? [LONG_KEY, settings.valueBytes] : ['short', 1];
  return kind.endsWith('get') ? client.get(key, options) : client.put(key, new Uint8Array(bytes), options);
}
