import {
  type Answer,
  commandBytes,
  encodeCommand,
  type ErrorCode,
  type ErrorReply,
  type IdempotencyKey,
  type KeyItem,
  type KeyRange,
  NO_SESSION,
  type Reply,
  type Request,
  type Transaction,
} from '@seaworthy/client/wire';
import type { Clock } from '@seaworthy/core';
import { pause } from '@seaworthy/replica/internal';

import { Headroom } from '../../admission/headroom.ts';
import { WriteRetryQueue } from '../../admission/write-retry-queue.ts';
import type { NodeLocation } from '../../health/status.ts';
import type { KvStateMachine } from '../../machine/kv-state-machine.ts';
import type { KvService } from '../../service/kv-service.ts';
import { CLIENT_GONE, TOO_MANY_WRITES } from '../../service/refusals.ts';
import type { CallContext } from '../grpc/method.ts';
import type { Int } from '../grpc/proto-writer.ts';
import { deadlineExceeded } from '../grpc/status.ts';
import { query, transact, type Done } from '../shared/store-calls.ts';
import { codeOf, errorOf, etcdError } from './errors.ts';
import { HistoryPins } from './history-pins.ts';
import { idOf, memberIdOf } from './ids.ts';
import { decodeLeaseId, isLeaseId, mayBeLong, numberOfLease } from './lease-ids.ts';
import type { Header, KeyValue } from './messages.ts';
import { WriteDeduplicator, type IdempotentWrite } from './write-deduplicator.ts';

export interface EtcdStoreOptions {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly location: () => NodeLocation;
  readonly headroom?: Headroom;
}

/** How long a request waits for a leader; enough for an election. */
const TIMEOUT_MS = 7_000;
const RETRY_MS = 25;
/**
 * Attempts after a brief `busy`, such as when a server that has just started learns that writes need
 * authentication.
 */
const ATTEMPTS = 3;
/** Errors of a retried write that do not reveal whether the first attempt took effect. */
const INCONCLUSIVE: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
  ...(['outcome_unknown', 'busy', 'not_leader', 'upgrade_incomplete', 'shutting_down'] as const),
  ...(['session_expired', 'permission_denied', 'unauthenticated'] as const),
]);

/**
 * Adapts the store to etcd's services, and retries requests across leader changes. A new etcd is at revision
 * 1 and a new store at 0, so etcd's revisions are one higher than this store's.
 */
export class EtcdStore {
  readonly service: KvService;
  readonly machine: KvStateMachine;
  readonly clock: Clock;
  readonly history: HistoryPins;
  readonly headroom: Headroom;
  readonly #location: () => NodeLocation;
  readonly #retryQueue: WriteRetryQueue;
  readonly #deduplicator = new WriteDeduplicator();
  readonly #startedAt: number;
  #firstLeader: Promise<void> | null = null;

  constructor({ service, machine, clock, location, headroom = new Headroom() }: EtcdStoreOptions) {
    this.headroom = headroom;
    this.service = service;
    this.machine = machine;
    this.clock = clock;
    this.#startedAt = clock.monotonicNow();
    this.history = new HistoryPins(machine);
    this.#location = location;
    this.#retryQueue = new WriteRetryQueue(clock, (bytes) => !service.isFull(bytes));
  }

  get memberId(): bigint {
    return memberIdOf(this.#location().node);
  }

  /** `revision` is in this store's numbering. */
  header(revision: number = this.machine.revision): Header {
    const { node, cluster, term } = this.#location();
    return {
      cluster_id: idOf(`cluster ${cluster}`),
      member_id: memberIdOf(node),
      revision: revision + 1,
      raft_term: term,
    };
  }

  /** The id by which etcd's clients know a lease. */
  leaseId(lease: number): Int {
    return mayBeLong(lease) ? decodeLeaseId(lease, this.machine.leasedKeys.aliasOf(lease)) : lease;
  }

  /** A key as etcd's clients know it. */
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

  /** At a start and during a handover, the lack of a leader does not mean that this server is cut off. */
  get #expectsLeader(): boolean {
    return this.service.handoverGate.isClosed || (!this.service.startup.hasHadLeader && this.#isYoung);
  }

  /** Counted from the recovery, which may take long, and before which gRPC clients cannot connect. */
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
  async execute(operation: Request, call: CallContext): Promise<Answer> {
    this.checkLeader(call);
    const write = operation.op === 'query' ? null : await this.#beginWrite(call);
    try {
      return await this.#repeat(operation, call, write);
    } catch (error) {
      if (operation.op !== 'query' && this.service.leader === null) this.service.countLeaderlessWrite();
      throw error;
    } finally {
      write?.finish();
    }
  }

  async #beginWrite({ caller }: CallContext): Promise<IdempotentWrite | null> {
    const { service, machine } = this;
    const user = machine.access.isOn ? await service.privileges.userOf(caller) : null;
    return this.#deduplicator.begin(user, async () => {
      const reply = await new Promise<Reply>((resolve) =>
        service.execute(encodeCommand({ op: 'open-session' }), resolve, { caller, forwardWrites: true }),
      );
      return reply.ok ? reply.answer.session : null;
    });
  }

  async #repeat(operation: Request, call: CallContext, write: IdempotentWrite | null): Promise<Answer> {
    const { clock } = this;
    const endsAt = clock.monotonicNow() + TIMEOUT_MS;
    const fail = (why: ErrorReply): never => {
      throw errorOf(why, call.caller.authorization !== undefined);
    };
    let idempotencyKey = write?.idempotencyKey ?? NO_SESSION;
    /** The error of an earlier attempt whose outcome is unknown. */
    let unknown: ErrorReply | null = null;
    for (let attempts = 1; ; attempts++) {
      // A write with an unknown outcome is retried past the client's deadline: a lock must know whether it
      // has a key to delete.
      const attemptCall = unknown === null ? call : pastDeadline(call);
      const { result, isFull } = await this.#attempt(operation, idempotencyKey, attemptCall, endsAt);
      if (!('code' in result)) return result;
      const code = codeOf(result);
      const isLate = clock.monotonicNow() >= endsAt;
      if (code === 'outcome_unknown' && idempotencyKey.session !== 0) unknown = result;
      if (unknown !== null) {
        // If the first attempt took effect, the session returns its result again, so any conclusive error is
        // final.
        if (!INCONCLUSIVE.has(code)) fail(result);
        if (isLate || call.needsLeader || code === 'session_expired') fail(unknown);
      } else if (result === TOO_MANY_WRITES && !isFull) {
        // Wide transactions have their own queue, so other writes need not wait for them.
        if (isLate || !this.#retryQueue.hasCapacityFor(commandBytes(operation))) fail(result);
      } else if (
        idempotencyKey.session !== 0 &&
        (code === 'session_expired' || (code === 'busy' && !isFull))
      ) {
        if (code === 'session_expired') write?.lose();
        // The session has expired or holds too many results: retry without it.
        idempotencyKey = NO_SESSION;
        continue;
      } else if (isFull && !isLate && this.#retryQueue.hasCapacityFor(commandBytes(operation))) {
        this.#retryQueue.close();
        continue;
      } else {
        const isBriefly = code === 'busy' && !isFull && attempts < ATTEMPTS;
        if (isLate || !(isBriefly || this.isTransient(result, call))) fail(result);
      }
      await pause(clock, RETRY_MS);
    }
  }

  /**
   * `isFull`: whether the write was refused because the write queue is full, as opposed to other causes of
   * `busy`.
   */
  async #attempt(
    operation: Request,
    idempotencyKey: IdempotencyKey,
    { caller, whenWritable, isCancelled, isDivisible = false }: CallContext,
    endsAt: number,
  ): Promise<{ readonly result: Answer | ErrorReply; readonly isFull: boolean }> {
    const { service } = this;
    const isWrite = operation.op !== 'query';
    const bytes = commandBytes(operation);
    return await new Promise((resolve, reject) => {
      const respond = (reply: Reply): void => {
        if (reply.ok) return resolve({ result: reply.answer, isFull: false });
        if (reply.refusal === CLIENT_GONE) return reject(deadlineExceeded());
        const isFull = isWrite && reply.refusal.code === 'busy' && service.isFull(bytes);
        resolve({ result: reply.refusal, isFull });
      };
      const run = (): void => {
        // The retry queue calls this from a timer, where an exception would end the process.
        try {
          if (isCancelled?.() === true) throw deadlineExceeded();
          service.execute(encodeCommand(operation, idempotencyKey), respond, {
            caller,
            forwardWrites: true,
            isWide: !isDivisible,
            whenWritable,
            isCancelled,
          });
        } catch (error) {
          reject(error instanceof Error ? error : new Error(String(error)));
        }
      };
      const giveUp = (): void => {
        const result = service.refused(TOO_MANY_WRITES);
        resolve({ result, isFull: false });
      };
      if (isWrite) this.#retryQueue.enter({ bytes, endsAt, run, giveUp });
      else run();
    });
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
  transact(transaction: Transaction, call: CallContext): Promise<Done> {
    return transact((operation) => this.execute(operation, call), transaction);
  }

  /** Executes a read-only transaction. */
  query(transaction: Transaction, serializable: boolean, call: CallContext): Promise<Done> {
    return query((operation) => this.execute(operation, call), transaction, serializable);
  }
}

/**
 * Whether to retry soon: there is no leader, or the members of a new cluster have not yet reported their
 * feature levels.
 */
export function isTransient(code: ErrorCode, { needsLeader }: CallContext): boolean {
  return code === 'upgrade_incomplete' || (code === 'not_leader' && !needsLeader);
}

/**
 * The context for work that began with a valid login, or that etcd allows without one: permissions are still
 * checked, token expiry is not.
 */
export function pastLogin(call: CallContext): CallContext {
  return { ...call, caller: { ...call.caller, outlivesLogin: true } };
}

/** The context for work that must finish even if the client has cancelled or its deadline has passed. */
export function pastDeadline(call: CallContext): CallContext {
  return { ...call, isCancelled: () => false, whenWritable: (run) => call.whenWritable(() => run(true)) };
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
