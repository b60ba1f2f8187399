import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { GrpcError } from '../grpc/status.ts';
import { deleteRange, range, txn } from './kv.ts';
import { grant, renew } from './lease.ts';
import * as messages from './messages.ts';
import { pastDeadline, pastLogin, type EtcdStore } from './store.ts';
import { WatchStream } from './watch.ts';

const NOTHING = new Uint8Array(0);
/** What a lease lasts that the server begins for somebody who has none. */
const OWN_SECONDS = 60;
/** So often it is renewed while that one waits. */
const RENEWAL_MS = 20_000;

/** A place in a line, which holds as long as its lease does. */
export interface LockHolder {
  readonly key: Uint8Array;
  /** At which the place was taken, as etcd counts. */
  readonly revision: number;
  readonly lease: Int;
}

/** All keys that begin with `prefix`, which is not empty. */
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
 * Stands in the line of `name` as etcd's clients do by themselves: with a key for its lease, whose turn comes when all older ones are
 * gone. Resolves when it is the first, and fails if its lease ends before; `onGone` hears when nobody waits for that any more.
 */
export async function acquireLock(
  store: EtcdStore,
  {
    name,
    lease: wanted,
    value,
  }: { readonly name: Uint8Array; readonly lease: Int; readonly value: Uint8Array },
  call: CallContext,
  onGone: (listener: () => void) => void,
): Promise<LockHolder> {
  let isGone = false;
  let wake = (): void => undefined;
  onGone(() => {
    isGone = true;
    wake();
  });
  const lease = wanted === 0 ? (await grant(store, 0, OWN_SECONDS, call)).lease.lease : wanted;
  const prefix = prefixOf(name);
  const key = Buffer.concat([prefix, Buffer.from(lease.toString(16))]);
  const { rangeRequest, txnRequest } = messages;
  const converted = txnRequest.complete({
    compare: [{ key, target: messages.COMPARE_TARGETS.indexOf('CREATE'), create_revision: 0 }],
    success: [{ request_put: { key, value, lease } }],
    failure: [{ request_range: { key } }],
  });
  const taken = await txn(store, converted, call);
  const existing = taken.responses?.[0]?.response_range?.kvs?.[0]?.create_revision;
  const revision = Number(existing ?? taken.header?.revision);
  const holder = { key, revision, lease };
  const waiter = pastDeadline(pastLogin(call));
  for (;;) {
    const older = rangeRequest.complete({
      key: prefix,
      range_end: prefixEnd(prefix),
      limit: 1,
      sort_order: messages.SORT.descend,
      sort_target: messages.TARGETS.indexOf('CREATE'),
      max_create_revision: revision - 1,
      keys_only: true,
    });
    const ahead = await range(store, older, waiter);
    const before = ahead.kvs?.[0]?.key;
    // Without its key, the next in line is the first as well.
    const own = await range(store, rangeRequest.complete({ key, keys_only: true }), waiter);
    if (Number(own.kvs?.[0]?.create_revision) !== revision)
      throw new GrpcError('unknown', 'mutex: session is expired');
    if (before === undefined) return holder;
    const cancel = wanted === 0 ? store.clock.schedule(RENEWAL_MS, () => wake()) : null;
    await new Promise<void>((resolve) => {
      if (isGone) return resolve();
      whenDeleted(store, before, Number(ahead.header?.revision), waiter, resolve, (end) => (wake = end));
    });
    cancel?.();
    if (!isGone && wanted === 0) await renew(store, lease, waiter);
    if (!isGone) continue;
    // Nobody may be kept waiting by somebody who has left.
    await deleteRange(store, { key, range_end: NOTHING, prev_kv: false }, waiter);
    throw new GrpcError('canceled', 'context canceled');
  }
}

/** Calls `resolve` once a key was deleted after a revision, or where that cannot be known. `onEnd` is given what gives it up. */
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
      // All that it is told of is that the key was deleted.
      sendShared: end,
      send: ({ canceled }) => {
        if (canceled === true) end();
      },
      end,
      fail: end,
    },
    call,
    // A client that waits for a lock does so through an outage, for as long as its lease lasts.
    Infinity,
  );
  onEnd(end);
  const { watchRequest } = messages;
  const create_request = { key, start_revision: revision + 1, filters: [0] };
  stream.onMessage(watchRequest.complete({ create_request }));
}
