import type { Action, Request } from '@seaworthy/client/wire';
import type { Cancel } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';

import { noMemory } from '../grpc/message-reader.ts';
import { pastDeadline, type CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { only, readOf } from '../shared/store-calls.ts';
import { decideOnce, requestFor } from './decide-once.ts';
import { deleteRange, range, txn } from './kv.ts';
import { grant, renew } from './lease.ts';
import * as messages from './messages.ts';
import { leaseOf, pastLogin, type EtcdStore } from './store.ts';
import { WatchStream } from './watch.ts';

const NOTHING = new Uint8Array(0);
/** TTL of the lease that the server grants for a client that supplies none. */
const DEFAULT_TTL_SECONDS = 60;
/** Renewal interval of that lease while the client waits. */
const RENEWAL_MS = 20_000;
/** The pause after a waiter's watch was cancelled. A node that has no memory for the watch would cancel it again. */
const REWATCH_MS = 200;

/** An entry in a lock's queue, which exists as long as its lease does. */
export interface LockHolder {
  readonly key: Uint8Array;
  /** The create revision of the key, in etcd's numbering. */
  readonly revision: Int;
  readonly lease: Int;
}

/** An entry that is first in its queue at the revision of `header`. */
interface Acquired extends LockHolder {
  readonly header: messages.Header;
}

/** Returns the `range_end` that covers all keys that begin with `prefix`. The prefix must not be empty. */
export function prefixEnd(prefix: Uint8Array): Uint8Array {
  for (let at = prefix.length - 1; at >= 0; at--) {
    const byte = prefix[at] as number;
    if (byte < 255) return Buffer.concat([prefix.subarray(0, at), Buffer.of(byte + 1)]);
  }
  return Buffer.alloc(1);
}

export function prefixOf(name: Uint8Array): Buffer {
  return Buffer.concat([name, Buffer.from('/')]);
}

/**
 * Reserves memory for the name of a lock or an election, or throws. The keys, ranges and encoded requests that a call
 * derives from the name take about as much as a watch on both ends of its prefix.
 */
export function reserveName(store: EtcdStore, name: Uint8Array): Cancel {
  const release = store.service.memoryGuard.reserveWatchKeys(2 * name.length);
  if (release === null) throw noMemory();
  return release;
}

interface LockRequest {
  readonly name: Uint8Array;
  readonly lease: Int;
  /** A candidate's value, which replaces that of an earlier call with the same lease. Null for a lock. */
  readonly value: Uint8Array | null;
}

/**
 * The lock recipe of etcd's `concurrency` package: puts a key for the lease under `name`, then waits until
 * all keys with a lower create revision are deleted. Each waiter watches only its predecessor, which avoids a
 * thundering herd.
 *
 * Rejects if the lease ends first. `onGone` registers a listener for the cancellation of the call.
 */
export async function acquireLock(
  store: EtcdStore,
  request: LockRequest,
  call: CallContext,
  onGone: (listener: () => void) => void,
): Promise<Acquired> {
  const release = reserveName(store, request.name);
  const wait = (allowed: CallContext): Promise<Acquired> => waitInQueue(store, request, allowed, onGone);
  return await decideOnce(store, call, () => describeSteps(request), wait).finally(release);
}

/** The steps of {@link waitInQueue} for the interceptors. Until the lease is granted, the key ends in 0. */
function describeSteps({ name, lease, value }: LockRequest): Request {
  const prefix = prefixOf(name);
  const key = keyOf(prefix, lease);
  const granting: Action[] =
    lease === 0 ? [{ do: 'grant', lease: 0, ttlMs: 1_000 * DEFAULT_TTL_SECONDS }] : [];
  const put = { do: 'put', key, value: value ?? NOTHING, lease: leaseOf(lease), previous: false } as const;
  const queue = { ...readOf(prefix), range: { key: prefix, end: prefixEnd(prefix) } };
  return requestFor(only(...granting, put, queue));
}

function keyOf(prefix: Uint8Array, lease: Int): Uint8Array {
  return owned(Buffer.concat([prefix, Buffer.from(lease.toString(16))]));
}

async function waitInQueue(
  store: EtcdStore,
  { name, lease: wanted, value }: LockRequest,
  call: CallContext,
  onGone: (listener: () => void) => void,
): Promise<Acquired> {
  let isGone = false;
  let wake = (): void => undefined;
  onGone(() => {
    isGone = true;
    wake();
  });
  const lease = wanted === 0 ? (await grant(store, 0, DEFAULT_TTL_SECONDS, call)).lease.lease : wanted;
  const prefix = owned(prefixOf(name));
  const key = keyOf(prefix, lease);
  const holder = { key, revision: await enqueue(store, key, value, lease, call), lease };
  const waiter = pastDeadline(pastLogin(call));
  for (;;) {
    const { before, seenAt } = await predecessorOf(store, prefix, holder, waiter);
    if (before === null) return { ...holder, header: store.header(seenAt - 1) };
    const cancel = wanted === 0 ? store.clock.schedule(RENEWAL_MS, () => wake()) : null;
    await new Promise<void>((resolve) => {
      if (isGone) return resolve();
      whenDeleted(store, before, seenAt, waiter, resolve, (end) => (wake = end));
    });
    cancel?.();
    if (!isGone && wanted === 0) await renew(store, [lease], waiter);
    if (!isGone) continue;
    // The client has gone: delete its key, so that it does not block later waiters.
    await deleteRange(store, { key, range_end: NOTHING, prev_kv: false }, waiter);
    throw new GrpcError('canceled', 'context canceled');
  }
}

/** Puts `key`, and returns its create revision. A key that exists keeps its place in the queue. */
async function enqueue(
  store: EtcdStore,
  key: Uint8Array,
  value: Uint8Array | null,
  lease: Int,
  call: CallContext,
): Promise<number> {
  const request = messages.txnRequest.complete({
    compare: [{ key, target: messages.COMPARE_TARGETS.indexOf('CREATE'), create_revision: 0 }],
    success: [{ request_put: { key, value: value ?? NOTHING, lease } }],
    failure: [{ request_range: { key } }],
  });
  const taken = await txn(store, request, call);
  const existing = taken.responses?.[0]?.response_range?.kvs?.at(0);
  if (existing === undefined) return Number(taken.header?.revision);
  const revision = Number(existing.create_revision);
  // If the key is deleted before this change, the waiter's next read finds that out.
  if (value !== null && Buffer.compare(value, existing.value ?? NOTHING) !== 0)
    await changeEntry(store, { key, revision, lease }, value, call);
  return revision;
}

/** Sets the value of an entry, or deletes the entry if `value` is null. Succeeds only if it was still in its queue. */
export async function changeEntry(
  store: EtcdStore,
  { key, revision, lease }: LockHolder,
  value: Uint8Array | null,
  call: CallContext,
): Promise<messages.TxnResponse> {
  // A put without a lease would detach the key from its lease, and the leadership would never end.
  const change =
    value === null
      ? { request_delete_range: { key } }
      : { request_put: { key, value, lease, ignore_lease: lease === 0 } };
  const request = messages.txnRequest.complete({
    compare: [{ key, target: messages.COMPARE_TARGETS.indexOf('CREATE'), create_revision: revision }],
    success: [change],
  });
  return await txn(store, request, call);
}

/**
 * Returns the key ahead of a waiter, or null if the waiter is first, and a revision at which that was true. This
 * is a separate function so that `acquireLock` does not keep the requests and answers alive while it waits. They are
 * views of shared buffers, and would keep those buffers in memory.
 */
async function predecessorOf(
  store: EtcdStore,
  prefix: Uint8Array,
  { key, revision }: LockHolder,
  call: CallContext,
): Promise<{ readonly before: Uint8Array | null; readonly seenAt: number }> {
  const { rangeRequest } = messages;
  const older = rangeRequest.complete({
    key: prefix,
    range_end: prefixEnd(prefix),
    limit: 1,
    sort_order: messages.SORT.descend,
    sort_target: messages.TARGETS.indexOf('CREATE'),
    max_create_revision: Number(revision) - 1,
    keys_only: true,
  });
  const ahead = await range(store, older, call);
  const before = ahead.kvs?.at(0)?.key;
  // Check that the waiter's own key still exists. If its lease has ended, the next waiter also finds no
  // predecessor, and both would hold the lock.
  const own = await range(store, rangeRequest.complete({ key, keys_only: true }), call);
  if (Number(own.kvs?.at(0)?.create_revision) !== revision)
    throw new GrpcError('unknown', 'mutex: session is expired');
  return before === undefined
    ? { before: null, seenAt: Number(own.header?.revision) }
    : { before: owned(before), seenAt: Number(ahead.header?.revision) };
}

/**
 * Calls `resolve` when `key` is deleted after `revision`, or when the watch fails. `onEnd` receives the
 * function that ends the wait.
 */
function whenDeleted(
  store: EtcdStore,
  key: Uint8Array,
  revision: number,
  call: CallContext,
  resolve: () => void,
  onEnd: (end: () => void) => void,
): void {
  const end = (): void => {
    stream.onGone();
    resolve();
  };
  const stream = new WatchStream(
    store,
    {
      // The watch filters out puts, so every event is a deletion.
      sendShared: end,
      send: ({ canceled }) => {
        if (canceled === true) store.clock.schedule(REWATCH_MS, end);
      },
      end,
      fail: end,
    },
    call,
    // Retry without limit: a client keeps waiting for a lock through an outage, for as long as its lease lasts.
    Infinity,
  );
  onEnd(end);
  const { watchRequest } = messages;
  const create_request = { key, start_revision: revision + 1, filters: [0] };
  stream.onMessage(watchRequest.complete({ create_request }));
}
