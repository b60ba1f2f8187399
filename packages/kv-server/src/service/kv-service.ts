import { CommandReader, stampChecked } from '@seaworthy/client/wire';
import type { ErrorCode, ErrorReply, Limits, Operation, Reply } from '@seaworthy/client/wire';
import type { NodeId, RaftError, Role } from '@seaworthy/core';
import { owned } from '@seaworthy/core/internal';

import { BulkThrottle } from '../admission/bulk-throttle.ts';
import { MemoryGuard } from '../admission/memory-guard.ts';
import { RateLimiter } from '../admission/rate-limiter.ts';
import { DEFAULT_REQUEST_MEMORY_BYTES, RequestMemory } from '../admission/request-memory.ts';
import { ScanScheduler } from '../admission/scan-scheduler.ts';
import { alwaysWritable, type WhenWritable } from '../admission/semaphore.ts';
import type { Sender } from '../machine/access/sender.ts';
import { scaleOf } from '../machine/transactions/limits.ts';
import type { Tracer } from '../tracing/tracer.ts';
import { refuseUnknownOptions } from '../util/unknown-options.ts';
import type { ReplyCallback } from '../util/reply-callback.ts';
import { admitCommand } from './admit-command.ts';
import { isAdvertised } from './advertised-address.ts';
import type { AccessGuard } from './auth/access-guard.ts';
import type { Audit } from './auth/audit.ts';
import { createAuth } from './auth/create-auth.ts';
import { judgeWrite } from './auth/judge-write.ts';
import type { Privileges } from './auth/privileges.ts';
import { whyTooLong } from './command-length.ts';
import { HandoverGate } from './handover-gate.ts';
import type { KvNode } from './kv-node.ts';
import { LeaderTasks } from './leader/leader-tasks.ts';
import { LevelGate } from './level-gate.ts';
import { WriteBatcher, type Proposals, type WritesDone } from './write-batcher.ts';
import { costOf, costOfCas, NO_COST, sizeOf, type WriteCost } from './write-cost.ts';
import { Reads, type Read } from './read.ts';
import {
  NOT_CURRENT,
  notLeading,
  RECOVERING,
  refusal,
  refusalOf,
  STOPPING,
  whyNoKey,
  withoutLength,
} from './refusals.ts';
import { readBody } from './request-body.ts';
import { requireCaller, TRUSTED, type RequestContext } from './request-context.ts';
import { RequestCounters } from './request-counters.ts';
import { reserveAnswer } from './reserve-answer.ts';
import { OPTION_NAMES, type KvServiceOptions } from './service-options.ts';
import { emptyTransaction, SortedIndexBuilder } from './sorted-index-builder.ts';
import { WatchService } from './watch/watch-service.ts';
import type { OnChanges, OpenWatch } from './watch/watches.ts';
import { whyUnwatchable } from './watch/why-unwatchable.ts';

export const DEFAULT_MAX_IN_FLIGHT = 131_072;

/**
 * Executes encoded commands. Every API calls this service, so that all requests are parsed, limited and authorised in
 * the same way.
 */
export class KvService {
  readonly limits: Limits;
  /** The memory budget from which the APIs reserve memory for their requests. */
  readonly memory: RequestMemory;
  /** Schedules the bulk work of the APIs. */
  readonly bulkThrottle: BulkThrottle;
  /** The rate limiter against which the APIs check every request, or null if no rate limit is set. */
  readonly rates: RateLimiter | null;
  /**
   * @internal The gate through which writes and linearizable reads pass. It holds them back during a handover of
   * leadership.
   */
  readonly handoverGate: HandoverGate;
  readonly writesDone: Readonly<WritesDone> = { count: 0, waitedMs: 0 };
  /**
   * @internal The monotonic time at which this server finished recovering its data, and whether it has known a leader
   * since.
   */
  readonly startup = { recoveredAt: null as number | null, hasHadLeader: false };
  readonly #options: KvServiceOptions;
  /** @internal */
  readonly leaderTasks: LeaderTasks;
  readonly #levelGate: LevelGate;
  /** @internal */
  readonly watchService: WatchService;
  /** @internal */
  readonly scans: ScanScheduler;
  /** @internal */
  readonly memoryGuard: MemoryGuard;
  readonly #sortedIndex: SortedIndexBuilder;
  readonly #guard: AccessGuard;
  /** Authorises administrative actions, which are not store commands. */
  readonly privileges: Privileges;
  readonly #audit: Audit | null;
  readonly #tracer: Tracer | null;
  readonly #reads: Reads;
  readonly #batcher: WriteBatcher<Read>;
  /** Reused to parse the current request. */
  readonly #request = new CommandReader();
  readonly #counters = new RequestCounters();
  #node: KvNode | null = null;
  #leads = false;
  #leader: NodeId | null = null;
  #stopping = false;

  constructor(options: KvServiceOptions) {
    refuseUnknownOptions('KvService', options, OPTION_NAMES, new Map([['passOn', 'forwardWrites']]));
    this.limits = options.limits;
    this.#options = options;
    const memoryBytes = options.maxRequestMemoryBytes ?? DEFAULT_REQUEST_MEMORY_BYTES;
    this.bulkThrottle = new BulkThrottle(options.clock, options.maxQueueDelayMs);
    this.memory = new RequestMemory(options.clock, memoryBytes, this.bulkThrottle);
    this.memoryGuard = new MemoryGuard(options);
    this.rates = RateLimiter.of(options.clock, options.rates);
    this.handoverGate = new HandoverGate(options.clock);
    this.#levelGate = new LevelGate(options, this);
    this.leaderTasks = new LeaderTasks(options, (tick, done) =>
      this.#write('close-session', tick, done, TRUSTED),
    );
    this.scans = new ScanScheduler(options.clock, this.bulkThrottle);
    this.#tracer = options.tracer ?? null;
    const { audit, privileges } = createAuth(options, {
      whenUpToDate: (respond, run) => this.#whenUpToDate(respond, run),
      whenServing: (respond, run) => this.#levelGate.pass(respond, run),
      mayLag: () => this.#leader !== null && !this.isAhead,
      write: (entry, respond, sender) => {
        const why = this.#whyClosed();
        if (why === null) this.#write('open-session', entry, respond, TRUSTED, NO_COST, sender);
        else this.#refuse(respond, why);
      },
    });
    [this.privileges, this.#guard, this.#audit] = [privileges, privileges.guard, audit];
    const host = { node: () => this.#node, leads: () => this.#leads, isAhead: () => this.isAhead };
    this.watchService = new WatchService(options, this.#guard, this.#counters, this.memoryGuard, host);
    this.#reads = new Reads(options, this.#guard, this.memoryGuard, this.#counters);
    this.#batcher = new WriteBatcher({
      clock: options.clock,
      bulkThrottle: this.bulkThrottle,
      memoryGuard: this.memoryGuard,
      gate: this.handoverGate,
      done: this.writesDone,
      // Only the leader stamps the log time. It does so for a forwarded write when that arrives.
      logTime: () => (this.#leads ? this.leaderTasks.stamp() : 0),
      onReply: (respond, reply) => respond(this.#counters.replied(reply)),
      onFailure: (respond, error) => this.#refuseFor(respond, error),
      onRead: (read, outcome) =>
        outcome.ok ? this.#reads.answer(read) : this.#refuseFor(read.respond, outcome.error),
    });
    this.#sortedIndex = new SortedIndexBuilder(options.clock, options.stateMachine, (done) =>
      this.#write('txn', emptyTransaction(), done, TRUSTED),
    );
  }

  /** The number of requests that are waiting for their answers. */
  get inFlight(): number {
    return this.#batcher.inFlight + this.#levelGate.waiting;
  }

  /** @internal */
  get proposals(): Readonly<Proposals> {
    return this.#batcher.proposals;
  }

  /** @internal Counts a write that an API gave up on because there was no leader. */
  countLeaderlessWrite(): void {
    this.#batcher.proposals.failed++;
  }

  /** The number of open watches. */
  get watching(): number {
    return this.watchService.watches.waiting;
  }

  /** @internal The factor by which `--max-transaction-keys` raises the limits of etcd's requests. */
  get limitScale(): number {
    return scaleOf(this.#options.stateMachine.settings);
  }

  /** Requests so far, by operation. */
  get requests(): ReadonlyMap<Operation, number> {
    return this.#counters.requests;
  }

  /** Refusals so far, by code. */
  get refusals(): ReadonlyMap<ErrorCode, number> {
    return this.#counters.refusals;
  }

  /** Whether this server has recovered its data and can answer requests. */
  get hasRecovered(): boolean {
    return this.#node !== null;
  }

  /** @internal Whether this server may answer from its own state, without asking a leader. */
  get isCurrent(): boolean {
    return this.#options.isReplaying?.() !== true;
  }

  get stopping(): boolean {
    return this.#stopping;
  }

  /** Whether this node leads. */
  get leads(): boolean {
    return this.#leads;
  }

  /**
   * @internal Whether no other server can have acknowledged a write that is not applied here, unless this server has been
   * deposed. Leading is not enough: a new leader must first apply its predecessor's entries, and a distant follower
   * commits before its leader.
   */
  get isAhead(): boolean {
    return this.leaderTasks.isSettled && this.#node?.mayBeOvertaken !== true;
  }

  /** The leader, as far as this node knows. */
  get leader(): NodeId | null {
    return this.#leader;
  }

  /** The URL at which clients reach the leader, as far as this node knows. */
  get leaderUrl(): string | null {
    return this.#leader === null ? null : this.#options.findUrl(this.#leader);
  }

  /** Whether the `Host` header `host` is the address that this server advertises. */
  isAdvertised(host: string | undefined): boolean {
    return this.#node === null || isAdvertised(host, this.#options.findUrl(this.#node.id));
  }

  /** Begins to serve, now that the node has recovered. */
  attach(node: KvNode): void {
    this.#node = node;
    this.startup.recoveredAt = this.#options.clock.monotonicNow();
    this.#batcher.node = node;
    node.awaitsCommits = () => this.watching > 0;
    node.subscribe((event) => {
      if (event.type === 'role') this.#onRole(node, event.role, event.leader);
      else if (event.type === 'failed' || event.type === 'stopped') this.#stopTimers();
    });
    const { role, leader } = node.status();
    this.#onRole(node, role, leader);
  }

  /**
   * Carries out one encoded command and calls `respond` once, possibly before returning. The service takes ownership of
   * the bytes in `encoded`. Throws a `TypeError` if the context names no caller.
   */
  execute(encoded: Uint8Array, respond: ReplyCallback, context: RequestContext): void {
    const caller = requireCaller(context);
    const client = caller === 'trusted' ? null : caller;
    if (client !== null) respond = this.#audit?.follow(client, encoded, respond, context) ?? respond;
    if (this.#tracer !== null) respond = this.#tracer.follow(client?.trace, encoded, respond);
    const closed = this.#whyClosed();
    if (closed !== null) return this.#refuse(respond, closed);
    const op = this.#admit(encoded, respond);
    if (op === null) return;
    const { isLightClient = true } = context;
    const credit = client?.credit;
    if (credit !== undefined)
      respond = this.bulkThrottle.follow(credit, this.#request, encoded.length, isLightClient, respond);
    if (this.#levelGate.isOpenFor(op)) this.#dispatch(op, encoded, respond, context);
    else this.#awaitLevel(op, encoded, respond, context);
  }

  /** A method of its own, because a closure in {@link execute} would cost every request an allocation. */
  #awaitLevel(op: Operation, encoded: Uint8Array, respond: ReplyCallback, context: RequestContext): void {
    this.#levelGate.passCommand(op, this.#whyNoWrites(context.forwardWrites ?? false), respond, () => {
      this.#request.read(encoded);
      this.#dispatch(op, encoded, respond, context);
    });
  }

  /** Carries out the command that `#request` has just read. */
  #dispatch(op: Operation, encoded: Uint8Array, respond: ReplyCallback, context: RequestContext): void {
    switch (op) {
      case 'get': {
        const { key, isSerializable } = this.#request;
        const { caller, delaysGets = false, isCancelled, gate } = context;
        const whenWritable = delaysGets ? context.whenWritable : undefined;
        const read = { key, isQuery: false, respond, whenWritable, isCancelled, caller, encoded, gate };
        return isSerializable ? this.#reads.answer(read) : this.#batcher.read(read);
      }
      case 'txn':
      case 'query':
      case 'watch':
        this.#handleBody(op, encoded, respond, context);
        return;
      case 'cas': {
        const cost = costOfCas(this.#request.key, encoded, this.#options.stateMachine);
        return this.#takeCopying(op, encoded, respond, context, cost);
      }
      default:
        this.#takeWrite(op, encoded, respond, context);
    }
  }

  /**
   * Opens a watch: `onChanges` receives each answer in order, and whether more follow. Returns null if the
   * watch is refused at once. Throws a `TypeError` if the context names no caller.
   */
  openWatch(given: Uint8Array, onChanges: OnChanges, context: RequestContext): OpenWatch | null {
    // The watch keeps its request, to check the caller's rights before each answer.
    const encoded = owned(given);
    const caller = requireCaller(context);
    const end = (reply: Reply): void => onChanges(reply, false);
    const isAudited = this.#audit !== null && caller !== 'trusted';
    const refuse = isAudited ? this.#audit.follow(caller, encoded, end) : end;
    const closed = this.#whyClosed() ?? this.#levelGate.whyRefused();
    if (closed !== null) this.#refuse(refuse, closed);
    else if (this.#admit(encoded, refuse) !== null) {
      const request = readBody('watch', this.#request.body, this.limits, false);
      if (request.op === 'watch') {
        const audited = isAudited ? this.#audit.followWatch(caller, encoded, onChanges) : onChanges;
        return this.watchService.open(request.watch, encoded, audited, context);
      }
      if (request.op === 'refused') this.#refuse(refuse, request.refusal);
    }
    return null;
  }

  /** Executes the operations that have a body. */
  #handleBody(
    op: 'txn' | 'query' | 'watch',
    encoded: Uint8Array,
    respond: ReplyCallback,
    context: RequestContext,
  ): void {
    const { caller, whenWritable: whenRead = alwaysWritable, isCancelled, gate } = context;
    const { body: key, isSerializable } = this.#request;
    const request = readBody(op, key, this.limits, context.isWide ?? false);
    if (request.op === 'refused') return this.#refuse(respond, request.refusal);
    if (request.op === 'watch') return this.watchService.poll(request.watch, encoded, respond, context);
    const { usesOrder, isWhole } = request;
    if (usesOrder && caller !== 'trusted') caller.credit?.countScan();
    if (op === 'txn') {
      // Only this block's closures may keep the decoded transaction, which is far larger than its bytes.
      const { transaction } = request;
      const write = (cost = NO_COST): void => this.#takeCopying(op, encoded, respond, context, cost);
      if (this.#whyNoWrites(context.forwardWrites ?? false) !== null) return write();
      const measured = (): void => {
        const { stateMachine } = this.#options;
        const cost = costOf(transaction, stateMachine);
        const why = context.isWide ? null : whyUnwatchable(transaction, cost.scanCost, stateMachine.store);
        return why === null ? write(cost) : this.#refuse(respond, why);
      };
      return usesOrder ? this.#sortedIndex.whenAllReady(measured) : measured();
    }
    const whenWritable: WhenWritable = usesOrder ? (run) => this.scans.take(whenRead, run) : whenRead;
    const read = { key, isQuery: true, respond, whenWritable, isCancelled, caller, encoded, gate, isWhole };
    const go = (): void => (isSerializable ? this.#reads.answer(read) : this.#batcher.read(read));
    return usesOrder ? this.#sortedIndex.whenReady(go) : go();
  }

  #takeCopying(
    op: Operation,
    encoded: Uint8Array,
    respond: ReplyCallback,
    context: RequestContext,
    cost: WriteCost,
  ): void {
    reserveAnswer(context, cost.copiedBytes, respond, (why, reserved) =>
      why === null ? this.#takeWrite(op, encoded, reserved, context, cost) : this.#refuse(respond, why),
    );
  }

  #takeWrite(
    op: Operation,
    encoded: Uint8Array,
    respond: ReplyCallback,
    context: RequestContext,
    cost = NO_COST,
  ): void {
    const { caller, forwardWrites = false, isLightClient = true } = context;
    const why =
      this.#whyNoWrites(forwardWrites) ??
      this.#batcher.whyFull(sizeOf(encoded, cost), isLightClient, cost.scanCost) ??
      whyTooLong(encoded, this.leaderTasks.isPending, this.#options);
    if (why !== null) return this.#refuse(respond, why);
    if (caller === 'trusted' || !(this.#guard.isOn || op === 'open-session'))
      return this.#write(op, encoded, respond, context, cost);
    const go = (denied: ErrorReply | null, sender?: Sender): void => {
      if (denied !== null) return this.#refuse(respond, denied);
      const redacted =
        sender === undefined || (op !== 'append' && op !== 'txn') ? respond : withoutLength(respond);
      const write = (entry: Uint8Array): void => this.#write(op, entry, redacted, context, cost, sender);
      if (op === 'open-session') this.#guard.ownSession(caller, encoded, write, go);
      else write(encoded);
    };
    if (!this.#guard.isOn) return go(null);
    const judge = this.#guard.judge.bind(this.#guard, caller, encoded);
    const admitsAtOnce = this.#leads ? this.leaderTasks.isSettled : this.#guard.mayForwardAtOnce(caller);
    judgeWrite(admitsAtOnce, caller, (run) => this.#whenUpToDate(respond, run), judge, go);
  }

  /**
   * A read barrier. Calls `run` once every acknowledged write has been applied on this node, because such a write may
   * have changed a permission. A leader needs the barrier too, since it may have been deposed.
   */
  #whenUpToDate(respond: ReplyCallback, run: () => void): void {
    const why = this.#whyClosed();
    if (why !== null) return this.#refuse(respond, why);
    this.#batcher.barrier((outcome) => {
      if (outcome.ok) run();
      else this.#refuseFor(respond, outcome.error);
    });
  }

  /**
   * Why a write with a value of about `bytes` would be refused now, or null. This lets an API refuse the write without
   * reading its value.
   */
  refuseUnread(keyBytes: number, bytes: number, forwardWrites: boolean): ErrorReply | null {
    const why =
      this.#whyClosed() ??
      this.#whyNoWrites(forwardWrites) ??
      whyNoKey(keyBytes, this.limits) ??
      this.#batcher.whyFull(bytes, true);
    return why === null ? null : this.refused(why);
  }

  /** Whether load shedding would refuse a write of this size now. */
  readonly isFull = (bytes: number): boolean => this.#batcher.isFull(bytes, true);

  /** Counts a refusal that an API issued itself. */
  refused<Why extends ErrorReply>(refusal: Why): Why {
    return this.#counters.refused(refusal);
  }

  /**
   * Batches the requests that the callback `hand` passes to {@link execute}. Their writes share log entries, and keep
   * their order.
   */
  together(hand: () => void): void {
    this.#batcher.together(hand, 'ordered');
  }

  /**
   * @internal Like {@link together}, but for requests that need not keep their order, so that a slow request does not
   * delay the others.
   */
  togetherUnordered(hand: () => void): void {
    this.#batcher.together(hand, 'unordered');
  }

  /** Refuses new requests from now on. Requests in flight continue. */
  refuseNew(): void {
    this.#stopping = true;
    this.#levelGate.refuseIfHopeless();
    this.handoverGate.open();
    this.#stopTimers();
    this.watchService.watches.close();
  }

  #stopTimers(): void {
    this.leaderTasks.stop();
    this.watchService.stopTimers();
  }

  /** Resolves when no request is in flight. */
  async drained(): Promise<void> {
    await this.#batcher.drained();
  }

  #whyClosed(): ErrorReply | null {
    if (this.#node === null) return RECOVERING;
    if (this.#stopping) return STOPPING;
    if (this.inFlight < (this.#options.maxInFlight ?? DEFAULT_MAX_IN_FLIGHT)) return null;
    return refusal('busy', `too many open requests: ${this.inFlight}`);
  }

  #whyNoWrites(forwardWrites: boolean): ErrorReply | null {
    if (this.#leads || forwardWrites || this.#options.forwardWrites === true) return null;
    return notLeading(this.#leader, this.#options.findUrl);
  }

  #admit(encoded: Uint8Array, respond: ReplyCallback): Operation | null {
    const admitted = admitCommand(this.#request, encoded, this.#options, this.#counters);
    const isLocal = admitted === 'watch' || this.#request.isSerializable;
    if (typeof admitted !== 'string') this.#refuse(respond, admitted);
    else if (isLocal && !this.isCurrent) this.#refuse(respond, NOT_CURRENT);
    else return admitted;
    return null;
  }

  #write(
    op: Operation,
    encoded: Uint8Array,
    respond: ReplyCallback,
    { isLightClient = true }: RequestContext,
    cost = NO_COST,
    sender?: Sender,
  ): void {
    if (this.#guard.isOn) stampChecked(encoded);
    // A session's id is derived from the entry that opens it, so that entry must hold nothing else.
    const entry = op === 'open-session' ? 'own' : 'shared';
    const trace = entry === 'shared' ? this.#tracer?.contextOf(encoded) : undefined;
    this.#batcher.write(encoded, respond, isLightClient, entry, cost, trace, sender);
  }

  #onRole(node: KvNode, role: Role, leader: NodeId | null): void {
    this.#leads = role === 'leader';
    this.#leader = leader;
    this.startup.hasHadLeader ||= leader !== null;
    this.watchService.watches.follow(leader !== null);
    this.#levelGate.refuseIfHopeless();
    this.leaderTasks.stop();
    if (this.#leads) this.leaderTasks.start(node);
    // This must come last, because the writes that were held back need the new leader's log time.
    this.handoverGate.onLeader(leader);
  }

  #refuseFor(respond: ReplyCallback, error: RaftError): void {
    this.#refuse(respond, refusalOf(error, this.#options.findUrl));
  }

  #refuse(respond: ReplyCallback, why: ErrorReply): void {
    respond(this.#counters.replied({ ok: false, refusal: why }));
  }
}
