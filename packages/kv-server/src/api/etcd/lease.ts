import { RenewalBatcher, renewalOf, type Outcome, type Transaction } from '@seaworthy/client/wire';
import { pause } from '@seaworthy/replica/internal';

import { alwaysWritable } from '../../admission/semaphore.ts';
import { leaseListBytes } from '../../machine/transactions/lease-list-bytes.ts';
import {
  stream,
  unary,
  type CallContext,
  type Incoming,
  type Method,
  type Outgoing,
} from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { only, type Done } from '../shared/store-calls.ts';
import { CallLists } from './call-lists.ts';
import { etcdError, isTemporary } from './errors.ts';
import { RETRY_MS, TIMEOUT_MS } from './execution.ts';
import { encodeLeaseId, isLeaseId, numberOfLease } from './lease-ids.ts';
import * as messages from './messages.ts';
import { leaseOf, pastLogin, type EtcdStore } from './store.ts';

/** Minimum TTL: a shorter lease could expire during a leader election. */
const MIN_SECONDS = 2;
const MAX_SECONDS = 9_000_000_000;
/** As in etcd, a client that requires a leader waits only this long for a leader, and then tries another member. */
const REQUIRED_LEADER_MS = 3_000;
/** A keepalive stream fails when more than this many of its transactions are waiting for a leader. */
const MAX_WAITING = 4_096;
/** A list that takes less memory than this is sent like any other answer. */
const SHORT_LIST_BYTES = 65_536;

type Lease = Extract<Outcome, { did: 'lease' }>;

interface Renewal {
  /** The revision at which the leases were renewed. At a later one they may have ended. */
  readonly revision: number;
  readonly leases: readonly Lease[];
}

/** The methods of `etcdserverpb.Lease`. */
export function leaseMethods(store: EtcdStore): Readonly<Record<string, Method>> {
  return {
    LeaseGrant: unary(messages.leaseGrantRequest, messages.leaseGrantResponse, async ({ TTL, ID }, call) => {
      const { revision, lease } = await grant(store, ID, TTL, call);
      return {
        header: store.header(revision),
        ID: ID === 0 ? lease.lease : ID,
        TTL: secondsOf(lease.ttlMs),
      };
    }),
    LeaseRevoke: unary(messages.leaseRequest, messages.onlyHeader, async ({ ID }, call) => {
      const { revision } = await store.transact(only({ do: 'revoke', lease: leaseOf(ID) }), call);
      return { header: store.header(revision) };
    }),
    LeaseKeepAlive: stream(
      messages.leaseRequest,
      messages.leaseKeepAliveResponse,
      (outgoing, call) => new KeepAlive(store, outgoing, call),
    ),
    LeaseTimeToLive: unary(
      messages.leaseTimeToLiveRequest,
      messages.leaseTimeToLiveResponse,
      async ({ ID, keys }, call) => {
        store.checkLeader(call);
        const query = only({ do: 'lease', lease: knownOrNone(ID), keys });
        return await listInTurn(store, query, false, call, ({ outcomes, revision }) => {
          const lease = outcomes[0] as Lease;
          const header = store.header(revision);
          if (lease.ttlMs === 0) return { header, ID, TTL: -1 };
          const TTL = Math.floor(lease.leftMs / 1_000);
          return { header, ID, TTL, grantedTTL: secondsOf(lease.ttlMs), keys: lease.keys };
        });
      },
    ),
    LeaseLeases: unary(messages.nothing, messages.leasesResponse, (_, call) =>
      listInTurn(store, only({ do: 'leases' }), false, call, ({ outcomes, revision }) => {
        const { leases } = outcomes[0] as Extract<Outcome, { did: 'leases' }>;
        return {
          header: store.header(revision),
          leases: leases.map((lease) => ({ ID: store.leaseId(lease) })),
        };
      }),
    ),
  };
}

/** Runs a query that may list leases or their keys. A long list takes its memory first, as the list of a range does. */
async function listInTurn<Response>(
  store: EtcdStore,
  query: Transaction,
  serializable: boolean,
  call: CallContext,
  toResponse: (done: Done) => Response,
): Promise<Response> {
  const bytes = leaseListBytes(query, store.machine.leasedKeys);
  if (bytes < SHORT_LIST_BYTES) return toResponse(await store.query(query, serializable, call));
  await call.gate?.beginList();
  // The call may have the node's turn, so it must not wait for its own client.
  const caller = { ...call.caller, output: undefined };
  const ungated = { ...call, caller, gate: undefined, whenWritable: alwaysWritable };
  const lists = new CallLists(store, call, true);
  return await lists.build(async () => {
    await lists.take(bytes);
    return toResponse(await store.query(query, serializable, ungated));
  });
}

/** Grants a lease. If `id` is 0, the store chooses the id. */
export async function grant(
  store: EtcdStore,
  id: Int,
  seconds: Int,
  call: CallContext,
): Promise<{ readonly revision: number; readonly lease: Lease }> {
  if (seconds > MAX_SECONDS) throw etcdError('outOfRange', 'too large lease TTL');
  if (id !== 0 && !isLeaseId(id)) throw etcdError('invalidArgument', 'lease IDs have 64 bits');
  const ttlMs = 1_000 * Math.max(MIN_SECONDS, Number(seconds));
  const alias = numberOfLease(id) !== id ? { alias: encodeLeaseId(id) } : {};
  const action = { do: 'grant', lease: numberOfLease(id), ttlMs, ...alias } as const;
  const { outcomes, revision } = await store.transact(only(action), call);
  return { revision, lease: outcomes[0] as Lease };
}

/** Renews leases. A lease that does not exist or has expired is returned with a `ttlMs` of 0. */
export async function renew(store: EtcdStore, ids: readonly Int[], call: CallContext): Promise<Renewal> {
  const { outcomes, revision } = await store.transact(renewalOf(ids.map(knownOrNone)), call);
  return { revision, leases: outcomes as readonly Lease[] };
}

/** Maps an invalid id to 0, which no lease has. */
function knownOrNone(id: Int): number {
  return isLeaseId(id) ? numberOfLease(id) : 0;
}

function secondsOf(ms: number): number {
  return Math.ceil(ms / 1_000);
}

/**
 * A keepalive stream: each message renews a lease, and responses are sent in request order. Messages that arrive
 * together share a transaction, and are answered once that is committed.
 */
class KeepAlive implements Incoming<{ readonly ID: Int }> {
  readonly #store: EtcdStore;
  readonly #outgoing: Outgoing<object>;
  readonly #call: CallContext;
  readonly #patienceMs: number;
  readonly #batcher = new RenewalBatcher<Int>((ids) => this.#renewGathered(ids));
  #waiting = 0;
  #isOver = false;
  #answered: Promise<void> = Promise.resolve();

  constructor(store: EtcdStore, outgoing: Outgoing<object>, call: CallContext) {
    this.#store = store;
    this.#outgoing = outgoing;
    this.#patienceMs = call.needsLeader ? REQUIRED_LEADER_MS : TIMEOUT_MS;
    // The stream does its own retries, even after an unknown outcome, because renewing a lease twice is harmless.
    this.#call = { ...pastLogin(call), needsLeader: true };
    store.checkLeader(call);
  }

  onMessage({ ID }: { readonly ID: Int }): void {
    this.#batcher.add(ID);
  }

  onEnd(): void {
    this.#batcher.flush();
    void this.#answered.then(() => this.#outgoing.end());
  }

  #renewGathered(ids: readonly Int[]): void {
    const before = this.#answered;
    this.#answered = this.#renew(ids, before).then(
      async ({ revision, leases }) => {
        await before;
        const header = this.#store.header(revision);
        leases.forEach(({ ttlMs }, at) =>
          this.#outgoing.send({ header, ID: ids[at], TTL: secondsOf(ttlMs) }),
        );
      },
      (error: unknown) => {
        this.#isOver = true;
        this.#outgoing.fail(error);
      },
    );
  }

  /**
   * Renews the leases, and retries for long enough to outlast an election. Only the stream's oldest renewal polls
   * for a leader. The others wait for `before`, which resolves when the earlier renewals are answered.
   */
  async #renew(ids: readonly Int[], before: Promise<void>): Promise<Renewal> {
    const { clock, service } = this.#store;
    const endsAt = clock.monotonicNow() + this.#patienceMs;
    const mayWait = (): boolean => !this.#isOver && !service.stopping && clock.monotonicNow() < endsAt;
    for (let isFirst = true; ; isFirst = false) {
      try {
        return await renew(this.#store, ids, this.#call);
      } catch (error) {
        if (!isTemporary(error) || !mayWait() || this.#waiting >= MAX_WAITING) throw error;
        this.#waiting++;
        await (isFirst ? before : pause(clock, RETRY_MS));
        this.#waiting--;
        if (this.#isOver) throw error;
      }
    }
  }

  onGone(): void {
    this.#isOver = true;
  }
}
