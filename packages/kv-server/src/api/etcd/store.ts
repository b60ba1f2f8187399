import type {
  Answer,
  ErrorCode,
  ErrorReply,
  KeyItem,
  KeyRange,
  Request,
  Transaction,
} from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';
import { pause } from '@seaworthy/replica/internal';

import { TickBudget } from '../../admission/tick-budget.ts';
import { WriteRetryQueue } from '../../admission/write-retry-queue.ts';
import type { NodeLocation } from '../../health/status.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { copyCostOf } from '../../machine/transactions/copy-cost.ts';
import type { KvService } from '../../service/kv-service.ts';
import type { CallContext, Responder } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { query, transact, type Done } from '../shared/store-calls.ts';
import { codeOf, etcdError } from './errors.ts';
import { Execution, RETRY_MS, TIMEOUT_MS, type ExecutionHost } from './execution.ts';
import { HistoryPins } from './history-pins.ts';
import { idOf, memberIdOf } from './ids.ts';
import { decodeLeaseId, isLeaseId, mayBeLong, numberOfLease } from './lease-ids.ts';
import type { Header, KeyValue } from './messages.ts';
import { WriteDeduplicator } from './write-deduplicator.ts';

/** Resuming this many watches takes a few milliseconds. After a failover, clients resume thousands at once. */
const RESUMED_WATCHES_PER_TICK = 64;

export interface EtcdStoreOptions {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly location: () => NodeLocation;
}

/**
 * Adapts the store to etcd's services, and retries requests across leader changes. A new etcd is at revision
 * 1 and a new store at 0, so etcd's revisions are one higher than this store's.
 */
export class EtcdStore {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly history: HistoryPins;
  readonly resumedWatches: TickBudget;
  /**
   * The number of deletions that are running in batches. They continue without their clients, and a stopping server
   * waits for them.
   */
  splitDeletions = 0;
  readonly #location: () => NodeLocation;
  readonly #host: ExecutionHost;
  /** The ids in the header of every response, with the names from which they were derived. */
  #ids = { node: '', cluster: '', memberId: memberIdOf(''), clusterId: idOf('cluster ') };
  readonly #startedAt: number;
  #firstLeader: Promise<void> | null = null;

  constructor({ service, machine, clock, location }: EtcdStoreOptions) {
    this.service = service;
    this.machine = machine;
    this.clock = clock;
    this.#startedAt = clock.monotonicNow();
    this.history = new HistoryPins(machine);
    this.resumedWatches = new TickBudget(clock, RESUMED_WATCHES_PER_TICK);
    this.#location = location;
    this.#host = {
      service,
      machine,
      clock,
      retryQueue: new WriteRetryQueue(clock, (bytes) => !service.isFull(bytes)),
      deduplicator: new WriteDeduplicator(),
      isTransient: (refusal, call) => this.isTransient(refusal, call),
    };
  }

  get memberId(): bigint {
    return memberIdOf(this.#location().node);
  }

  /** `revision` is in this store's numbering. */
  header(revision: number = this.machine.revision): Header {
    const { node, cluster, term } = this.#location();
    if (node !== this.#ids.node || cluster !== this.#ids.cluster)
      this.#ids = { node, cluster, memberId: memberIdOf(node), clusterId: idOf(`cluster ${cluster}`) };
    const { clusterId, memberId } = this.#ids;
    return { cluster_id: clusterId, member_id: memberId, revision: revision + 1, raft_term: term };
  }

  /** The id by which etcd's clients know a lease. */
  leaseId(lease: number): Int {
    return mayBeLong(lease) ? decodeLeaseId(lease, this.machine.leasedKeys.aliasOf(lease)) : lease;
  }

  /** Converts a key of the store to etcd's format. */
  readonly keyValue = ({ key, value, createRevision, modRevision, version, lease }: KeyItem): KeyValue => ({
    key,
    value,
    create_revision: createRevision + 1,
    mod_revision: modRevision + 1,
    version,
    lease: this.leaseId(lease),
  });

  /** Yields to the event loop. */
  pause(): Promise<void> {
    return new Promise((resolve) => this.clock.defer(resolve));
  }

  /** Throws a `GrpcError` if a caller that needs a leader would find none. */
  checkLeader({ needsLeader }: CallContext): void {
    if (needsLeader && this.service.leader === null && !this.#expectsLeader)
      throw etcdError('unavailable', 'no leader');
  }

  /** Whether to retry a refused call soon. */
  isTransient(refusal: ErrorReply, call: CallContext): boolean {
    const code = codeOf(refusal);
    if (isTransient(code, call)) return true;
    // A leader may have appeared since the refusal.
    return (
      code === 'not_leader' &&
      (this.#expectsLeader || (refusal.leader === null && this.service.leader !== null))
    );
  }

  /**
   * Whether a leader is expected soon. Just after the start and during a handover, having no leader does not mean
   * that this server is cut off.
   */
  get #expectsLeader(): boolean {
    return this.service.handoverGate.isClosed || (!this.service.startup.hasHadLeader && this.#isYoung);
  }

  /**
   * Whether the server started recently. The time counts from the end of recovery, because recovery may take long
   * and gRPC clients cannot connect during it.
   */
  get #isYoung(): boolean {
    return this.clock.monotonicNow() < (this.service.startup.recoveredAt ?? this.#startedAt) + TIMEOUT_MS;
  }

  /**
   * Resolves when a server that has just started knows a leader, or at the timeout; null if there is no need
   * to wait. Callers share one promise, so they resume in arrival order.
   */
  firstLeader(): Promise<void> | null {
    const mustWait = (): boolean => this.service.leader === null && this.#isYoung;
    if (this.#firstLeader === null && mustWait())
      this.#firstLeader = new Promise((resolve) => {
        const check = (): void => {
          if (mustWait()) return void this.clock.schedule(RETRY_MS, check);
          this.#firstLeader = null;
          resolve();
        };
        this.clock.schedule(RETRY_MS, check);
      });
    return this.#firstLeader;
  }

  /** Rejects with a `GrpcError`. */
  execute(operation: Request, call: CallContext): Promise<Answer> {
    return new Promise((respond, fail) => this.start(operation, call, { respond, fail }));
  }

  /** {@link execute} without a promise. Throws a `GrpcError` if the call needs a leader and there is none. */
  start(operation: Request, call: CallContext, responder: Responder<Answer>): void {
    this.checkLeader(call);
    new Execution(this.#host, operation, call, responder).start();
  }

  /**
   * Runs an operation that is not a store command, and retries it while there is no leader, for up to
   * {@link TIMEOUT_MS}.
   */
  async retryWithoutLeader<Result>(
    run: () => Promise<Result>,
    lacksLeader: (error: unknown) => boolean,
  ): Promise<Result> {
    const endsAt = this.clock.monotonicNow() + TIMEOUT_MS;
    for (;;) {
      try {
        return await run();
      } catch (error) {
        if (!lacksLeader(error) || this.clock.monotonicNow() >= endsAt) throw error;
      }
      await pause(this.clock, RETRY_MS);
    }
  }

  /** Executes a transaction that may write. */
  async transact(transaction: Transaction, call: CallContext): Promise<Done> {
    const waiting = this.expectAnswer(transaction, call);
    if (waiting !== null) await waiting;
    return await transact((operation) => this.execute(operation, call), transaction);
  }

  /**
   * Backpressure: resolves when the connection has capacity for the stored values that a write returns. Returns null if
   * the connection has that capacity already.
   */
  expectAnswer(transaction: Transaction, call: CallContext): Promise<void> | null {
    return call.gate?.expect(copyCostOf(transaction, this.machine.store)) ?? null;
  }

  /** Executes a read-only transaction. */
  query(transaction: Transaction, serializable: boolean, call: CallContext): Promise<Done> {
    return query((operation) => this.execute(operation, call), transaction, serializable);
  }
}

/**
 * Whether a refusal should be retried soon. That is the case if there is no leader, or if the members of a new cluster
 * have not yet reported their feature levels.
 */
export function isTransient(code: ErrorCode, { needsLeader }: CallContext): boolean {
  return code === 'upgrade_incomplete' || (code === 'not_leader' && !needsLeader);
}

/**
 * The context for work that began with a valid login, or that etcd allows without a login. Permissions are still
 * checked, but the expiry of the token is not.
 */
export function pastLogin(call: CallContext): CallContext {
  return { ...call, caller: { ...call.caller, outlivesLogin: true } };
}

const EMPTY = new Uint8Array(0);

/** Converts an etcd key range. An `end` of one zero byte means all keys from `key` on. */
export function rangeOf(key: Uint8Array, end: Uint8Array): KeyRange {
  if (end.length === 0) return { key, end: null };
  return { key, end: end.length === 1 && end[0] === 0 ? EMPTY : end };
}

/** Whether a range is empty because its end is not after its start. */
export function isReversed({ key, end }: KeyRange): boolean {
  return end !== null && end.length > 0 && Buffer.compare(key, end) >= 0;
}

/** Converts an etcd lease id to this store's lease number; 0 means no lease. */
export function leaseOf(id: Int): number {
  if (id === 0 || isLeaseId(id)) return numberOfLease(id);
  throw etcdError('notFound', 'requested lease not found');
}
