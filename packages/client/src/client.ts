import { takeBackup } from '#take-backup';

import { AccessControl } from './admin/access-control.ts';
import type { BackupOptions } from './admin/backup/take-backup.ts';
import { examine, type Finding } from './admin/doctor.ts';
import { JsonApi } from './admin/http/json-api.ts';
import type { LeaderResult } from './admin/members/changes.ts';
import { Membership } from './admin/members/membership.ts';
import { fetchStatus, type EndpointStatus, type ServerStatus } from './admin/status.ts';
import type { BackupHeader } from './backup/backup-types.ts';
import { AddressBook } from './connection/address-book.ts';
import { Call } from './connection/call.ts';
import { Channel, NO_HOOKS, type ChannelHooks } from './connection/channel.ts';
import { DeadlineQueue } from './connection/deadline-queue.ts';
import { detached } from './connection/detached.ts';
import type { ClientEvents, ClientListener } from './connection/events.ts';
import { hedge } from './connection/hedge.ts';
import { ReadyWait, type Pending } from './connection/pending.ts';
import { NO_OPTIONS, promised, refusalOf, type CallFor } from './connection/promised.ts';
import { SessionManager } from './connection/session-manager.ts';
import { heartbeat, WatchCall } from './connection/watch-call.ts';
import { WatchChannels } from './connection/watch-channels.ts';
import { WriteRouter } from './connection/write-router.ts';
import { isSeaworthyError, SeaworthyError } from './errors.ts';
import { interceptClient } from './intercept/intercept-methods.ts';
import { bodyOf, encodingOf, type Backend, type RequestOptions } from './keys/backend.ts';
import { keyBytes, valueBytes, type Bytes } from './keys/bytes.ts';
import { Keyspace } from './keys/keyspace.ts';
import { checkExpiryOptions, remainderOf, type ExpiryOptions } from './keys/put-keys.ts';
import { casResultOf, foundValueOf, toDeleteResult, toWriteResult } from './keys/single-results.ts';
import type { CasResult, DeleteResult, ReadValue, WriteResult } from './keys/single-results.ts';
import {
  appendWith,
  casIf,
  checkPutOptions,
  getAt,
  isExpectation,
  needsTransaction,
  putWith,
} from './keys/single.ts';
import type { Expected, PutOptions, PutResult } from './keys/single.ts';
import { onlyOutcome } from './keys/transaction-results.ts';
import {
  checkCallOptions,
  checkGetOptions,
  isSerializable,
  checkTimeout,
  resolveOptions,
} from './options.ts';
import type { CallOptions, ClientOptions, GetOptions, Settings } from './options.ts';
import { parseEndpoint, type Endpoint } from './system/endpoint.ts';
import { callAborted } from './system/timeouts.ts';
import { traceCall } from './system/tracing.ts';
import { Emitter } from './util/emitter.ts';
import type { Answer, Request, Welcome } from './wire/index.ts';

/**
 * The timeout of one attempt to open a session. It limits how long the attempt can continue after the writes that wait
 * for it have ended.
 */
const MAX_OPEN_MS = 5000;

/**
 * A client of one cluster. Every call finds the leader, survives the loss of connections and of leaders, and ends by
 * its deadline. It either returns a result, or rejects with a {@link SeaworthyError} whose `outcome` says whether a
 * write may have taken effect. Calls that overlap may take effect in any order.
 */
export class Client extends Keyspace {
  /** Lists and changes the members of the cluster. */
  readonly members: Membership;
  /** Manages users, roles and tokens. */
  readonly access: AccessControl;
  readonly #settings: Settings;
  readonly #book: AddressBook;
  readonly #events: Emitter<ClientEvents>;
  readonly #channel: Channel;
  /** A second channel to the leader. It connects only when a lease renewal is repeated; see `hedge`. */
  readonly #renewals: Channel;
  /** A third one, for the writes that bypass a nearby follower. Renewals must not wait behind those. */
  readonly #direct: Channel;
  readonly #router = new WriteRouter();
  readonly #sessions: SessionManager;
  /** Channels for serializable reads, keyed by their endpoints; created on demand. */
  readonly #local = new Map<string, Channel>();
  readonly #watching: WatchChannels;
  readonly #backend: Backend;
  readonly #open: DeadlineQueue<Pending>;
  /**
   * Attempts to open a session. They are kept apart so that they do not count towards `maxPending`.
   */
  readonly #openings: DeadlineQueue<Pending>;
  readonly #end = new AbortController();
  /** Aborted, and replaced, when the client switches to another cluster. */
  #cluster = new AbortController();
  #leader: string | null = null;

  /** @internal Use `createClient` or `connect`. */
  constructor(options: ClientOptions) {
    const backend: { current?: Backend } = {};
    super(() => backend.current as Backend, new Uint8Array(0));
    this.#settings = resolveOptions(options);
    this.members = new Membership(this.#settings, this.#end.signal);
    this.access = new AccessControl(this.#settings, this.#end.signal);
    const { ports, backoff, endpoints, timeoutMs } = this.#settings;
    this.#book = new AddressBook(endpoints, (...change) => this.#onClusterChange(...change));
    this.#open = new DeadlineQueue(ports.clock, timeoutMs);
    this.#openings = new DeadlineQueue(ports.clock, timeoutMs);
    this.#events = new Emitter(ports.clock.defer.bind(ports.clock));
    this.#sessions = new SessionManager({
      ports,
      backoff,
      open: () => this.#openSession(),
      submit: (call) => call.submit(),
    });
    this.#channel = this.#newChannel(endpoints, 'leader', {
      onConnect: (endpoint, { node }) => {
        this.#book.cluster.isConnected = true;
        this.#events.emit('connect', { endpoint, node });
      },
      onDisconnect: (endpoint, { node }, error) => {
        this.#book.cluster.isConnected = false;
        this.#events.emit('disconnect', { endpoint, node, reason: error.message });
      },
      onLeader: (leader) => {
        this.#onLeader(leader);
      },
    });
    this.#renewals = this.#newChannel(endpoints, 'only-leader', NO_HOOKS);
    this.#direct = this.#newChannel(endpoints, 'only-leader', NO_HOOKS);
    this.#watching = new WatchChannels({
      create: () => this.#newChannel(endpoints, 'any', NO_HOOKS),
      heartbeat: (channel) => heartbeat(channel, this.#open, this.#settings),
    });
    this.#backend = this.#createBackend();
    backend.current = this.#backend;
    const { signal } = options;
    if (signal?.aborted === true) this.#closeNow();
    signal?.addEventListener('abort', this.#closeNow, { once: true, signal: this.#end.signal });
  }

  /** The endpoints that this client was given, normalized. */
  get endpoints(): readonly string[] {
    return this.#settings.endpoints;
  }

  /** The last known leader. */
  get leader(): string | null {
    return this.#leader;
  }

  get closed(): boolean {
    return this.#end.signal.aborted;
  }

  /** Calls `listener` at every event of that name until the returned function is called. */
  on<Name extends keyof ClientEvents>(name: Name, listener: ClientListener<Name>): () => void {
    return this.#events.on(name, listener);
  }

  /** Waits for a connection to the leader or, if only followers can be reached, to a follower. */
  async ready(options: CallOptions = {}): Promise<void> {
    checkCallOptions('ready', options);
    const timeoutMs = this.#admit(options);
    const wait = new ReadyWait({ open: this.#open, timeoutMs, signal: options.signal }, this.#channel);
    this.#channel.whenReady(wait);
    await wait.promise;
  }

  /** Reads a key, and returns null if it does not exist. Linearizable by default. */
  override get(key: Bytes, options: GetOptions = NO_OPTIONS): Promise<ReadValue | null> {
    const refusal = refusalOf(checkGetOptions, 'get', options, key);
    if (refusal !== null) return refusal;
    if (options.revision !== undefined) return getAt(this.#backend, key, options);
    return promised(() => {
      const serializable = isSerializable(options);
      const request: Request = { op: 'get', key: keyBytes(key), serializable };
      const channel = serializable ? this.#localChannel(options.endpoint) : this.#channel;
      const toResult = foundValueOf(request.key, typeof key === 'string' ? key : undefined);
      const call = this.#newCall(request, options, channel, toResult);
      channel.submit(call);
      return call;
    }, key);
  }

  /** Sets a key. */
  override put(key: Bytes, value: Bytes, options: PutOptions = NO_OPTIONS): Promise<PutResult> {
    const refusal = refusalOf(checkPutOptions, 'put', options, key);
    if (refusal !== null) return refusal;
    if (needsTransaction(options)) return putWith(this.#backend, key, value, options);
    return promised(
      () => this.#write({ op: 'put', key: keyBytes(key), value: valueBytes(value) }, options, toWriteResult),
      key,
    );
  }

  /** Appends to a key's value; creates the key if it does not exist. */
  override append(key: Bytes, value: Bytes, options: ExpiryOptions = NO_OPTIONS): Promise<WriteResult> {
    const refusal = refusalOf(checkExpiryOptions, 'append', options, key);
    if (refusal !== null) return refusal;
    if (needsTransaction(options)) return appendWith(this.#backend, key, value, options);
    return promised(
      () =>
        this.#write({ op: 'append', key: keyBytes(key), value: valueBytes(value) }, options, toWriteResult),
      key,
    );
  }

  /** Deletes a key; it need not exist. */
  override delete(key: Bytes, options: CallOptions = NO_OPTIONS): Promise<DeleteResult> {
    const refusal = refusalOf(checkCallOptions, 'delete', options, key);
    if (refusal !== null) return refusal;
    return promised(() => this.#write({ op: 'delete', key: keyBytes(key) }, options, toDeleteResult), key);
  }

  /**
   * Compare and set: sets a key if its value equals `expected`. If `expected` is null, the key must not exist.
   * `expected` may also be conditions that the key must meet, such as `{ modRevision: 7 }`. A mismatch is reported in
   * the result, and is not an error.
   */
  override cas(
    key: Bytes,
    expected: Bytes | Expected | null,
    value: Bytes,
    options: ExpiryOptions = NO_OPTIONS,
  ): Promise<CasResult> {
    const refusal = refusalOf(checkExpiryOptions, 'cas', options, key);
    if (refusal !== null) return refusal;
    if (isExpectation(expected) || needsTransaction(options))
      return casIf(this.#backend, key, expected, value, options);
    return promised(() => {
      const request: Request = {
        op: 'cas',
        key: keyBytes(key),
        expected: expected === null ? null : valueBytes(expected),
        value: valueBytes(value),
      };
      return this.#write(request, options, casResultOf(request.key));
    }, key);
  }

  /**
   * Discards the history before `revision`. By default the store also compacts itself periodically.
   */
  async compact(revision: number, options: CallOptions = {}): Promise<void> {
    checkCallOptions('compact', options);
    onlyOutcome(
      await this.#backend.transact(bodyOf({ then: [{ compact: revision }] }, encodingOf(NOTHING)), options),
      'compact',
    );
  }

  /**
   * Writes all of the cluster's data, as of one revision, to a file or to `s3://bucket/name`. `seaworthy-server
   * restore` creates a new cluster from that backup. If a backup to the same file was interrupted within the last five
   * minutes, it is resumed. The call has no time limit of its own.
   */
  async backup(file: string, options: BackupOptions = {}): Promise<BackupHeader> {
    return await takeBackup(new JsonApi(this.#settings, this.#end.signal, 'backups'), file, options);
  }

  /** Fetches the status of every endpoint; does not reject when servers cannot be reached. */
  async status(endpoint?: undefined, options?: CallOptions): Promise<EndpointStatus[]>;
  /** Fetches the status of one server. Rejects with `unavailable` if it cannot be reached. */
  async status(endpoint: string, options?: CallOptions): Promise<ServerStatus>;
  async status(endpoint?: string, options: CallOptions = {}): Promise<EndpointStatus[] | ServerStatus> {
    checkCallOptions('status', options);
    if (endpoint !== undefined)
      return await this.#status(parseEndpoint(endpoint, this.#settings.scheme), options);
    return await Promise.all(
      this.endpoints.map(async (each): Promise<EndpointStatus> => {
        try {
          return await this.#status(each, options);
        } catch (error) {
          if (!isSeaworthyError(error) || error.code === 'closed') throw error;
          return { endpoint: each, reachable: false, error };
        }
      }),
    );
  }

  /**
   * Checks all members and their machines, as `seaworthy doctor` does, and returns findings with
   * advice.
   */
  async examine(options: CallOptions = {}): Promise<readonly Finding[]> {
    checkCallOptions('examine', options);
    const rest = remainderOf(this.#backend, { ...options, timeoutMs: options.timeoutMs ?? Infinity });
    const { members } = await this.members.list({ signal: options.signal, timeoutMs: options.timeoutMs });
    return await examine(this.#settings, members, this.#end.signal, rest());
  }

  /**
   * Transfers leadership to `to`, an id or a name, or by default to the most up-to-date member.
   * Resolves once that member leads.
   */
  async moveLeader(to?: string, options: CallOptions = {}): Promise<LeaderResult> {
    checkCallOptions('moveLeader', options);
    return await this.members.moveLeader(to, options);
  }

  /**
   * Ends the session and the connections. Open calls fail with `closed`; their `outcome` says whether they may have
   * taken effect. Safe to call twice.
   */
  close(): Promise<void> {
    this.#closeNow();
    return Promise.resolve();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.close();
  }

  readonly #closeNow = (): void => {
    if (this.closed) return;
    this.#end.abort(new SeaworthyError('closed', 'the client is closed'));
    for (const call of this.#open.clear()) call.abandon('closed', 'the client was closed during the call');
    const last = this.#sessions.close();
    for (const call of this.#openings.clear()) call.abandon('closed', 'the client was closed');
    this.#channel.close(last);
    for (const channel of [this.#renewals, this.#direct, ...this.#local.values()]) channel.close();
    this.#watching.close();
  };

  #write<Result>(
    request: Request,
    options: CallOptions,
    toResult: (answer: Answer) => Result,
  ): CallFor<Result> {
    const call = this.#router.route(request, this.#channel, this.#direct, (channel) =>
      this.#newCall(request, options, channel, toResult),
    );
    if (this.#settings.session) this.#sessions.submit(call);
    else call.submit();
    return call;
  }

  /** The primitives on which ranges, transactions, watches and leases are built. */
  #createBackend(): Backend {
    const { ports, timeoutMs, extensions, tracer } = this.#settings;
    return {
      transact: (body, options) => promised(() => this.#write({ op: 'txn', body }, options, detached)),
      renew: (body, options) => this.#renew({ op: 'txn', body }, options),
      query: (body, options) =>
        promised(() => {
          const serializable = isSerializable(options);
          const channel = serializable ? this.#localChannel(options.endpoint) : this.#channel;
          const call = this.#newCall({ op: 'query', body, serializable }, options, channel, detached);
          channel.submit(call);
          return call;
        }),
      watch: (body, since, onPage, { signal }) =>
        this.#watching.begin((channel) => {
          this.#admit({ signal });
          const request: Request = { op: 'watch', body };
          const open = this.#open;
          return new WatchCall({ open, timeoutMs: Infinity, signal, request, channel, since, onPage });
        }),
      tryWatch: (body, given) =>
        this.#watching.probe(this.#channel, body, (request, at) =>
          this.#newCall(request, given, at, detached),
        ),
      interception: interceptClient(this, this.#settings, this.#end.signal),
      isTraced: tracer !== undefined,
      timeoutMs,
      extensions,
      isTransferring: () => this.#channels.some((channel) => channel.isTransferring),
      clock: ports.clock,
      random: ports.random,
      end: this.#end.signal,
      cluster: () => this.#cluster.signal,
    };
  }

  get #channels(): readonly Channel[] {
    return [this.#channel, this.#renewals, this.#direct, ...this.#local.values(), ...this.#watching.channels];
  }

  async #renew(request: Request, options: CallOptions): Promise<Answer> {
    const first = this.#write(request, options, detached);
    const again = {
      open: this.#open,
      timeoutMs: Infinity,
      signal: options.signal,
      request,
      toResult: detached,
    };
    const repeat = (): Call => new Call({ ...again, channel: this.#renewals });
    return (await hedge(this.#settings.ports.clock, this.#channel, first, repeat)) as Answer;
  }

  #openSession(): Promise<Answer> {
    const call = new Call({
      open: this.#openings,
      timeoutMs: Math.min(this.#settings.timeoutMs, MAX_OPEN_MS),
      // The timeout is extended for as long as the link is transferring. A new request would wait behind the long
      // messages again, so a busy link would never get a session.
      extensions: Infinity,
      request: { op: 'open-session' },
      toResult: (answer) => answer,
      channel: this.#channel,
    }) as CallFor<Answer>;
    this.#channel.submit(call);
    return call.promise;
  }

  #newCall<Result>(
    request: Request,
    options: RequestOptions,
    channel: Channel,
    toResult: (answer: Answer) => Result,
  ): CallFor<Result> {
    const timeoutMs = this.#admit(options);
    const { signal, isBackground } = options;
    const tracer = isBackground === true ? undefined : this.#settings.tracer;
    const extensions = options.timeoutMs === undefined ? this.#settings.extensions : 0;
    const call = new Call({ open: this.#open, timeoutMs, extensions, signal, request, toResult, channel });
    if (tracer !== undefined) call.trace = traceCall(tracer, request.op, call.observe());
    return call as CallFor<Result>;
  }

  /** Throws if no further call may start; otherwise returns the call's timeout. */
  #admit({ timeoutMs = this.#settings.timeoutMs, signal }: CallOptions): number {
    if (this.closed) throw new SeaworthyError('closed', 'the client is closed');
    if (signal?.aborted === true) throw callAborted(signal);
    if (this.#open.size >= this.#settings.maxPending)
      throw new SeaworthyError('busy', `${this.#settings.maxPending} calls are open already`);
    return checkTimeout(timeoutMs);
  }

  async #status(endpoint: Endpoint, options: CallOptions): Promise<ServerStatus> {
    if (this.closed) throw new SeaworthyError('closed', 'the client is closed');
    const { ports, timeoutMs } = this.#settings;
    const signals = [this.#end.signal, options.signal];
    return await fetchStatus(endpoint, ports, checkTimeout(options.timeoutMs ?? timeoutMs), signals);
  }

  #localChannel(endpoint: string | undefined): Channel {
    const { endpoints: all, scheme } = this.#settings;
    const endpoints = endpoint === undefined ? all : [parseEndpoint(endpoint, scheme)];
    const key = endpoints.join();
    const known = this.#local.get(key);
    if (known !== undefined) return known;
    const channel = this.#newChannel(endpoints, 'any', NO_HOOKS);
    this.#local.set(key, channel);
    return channel;
  }

  #newChannel(
    endpoints: readonly Endpoint[],
    target: 'leader' | 'only-leader' | 'any',
    hooks: Omit<ChannelHooks, 'onSessionExpired'>,
  ): Channel {
    const { attemptTimeoutMs, backoff, discover, ports } = this.#settings;
    // A read for an explicitly chosen endpoint must not be answered by another server.
    const anyMember = endpoints === this.#settings.endpoints;
    const place = { endpoints, anyMember, leader: target !== 'any', mayMove: target !== 'only-leader' };
    const options = { ...place, discover, attemptTimeoutMs, backoff, ports, book: this.#book };
    return new Channel(options, {
      ...hooks,
      onSessionExpired: (call) => {
        this.#sessions.expired(call);
      },
    });
  }

  /**
   * Drops everything that the old cluster issued. Aborting the cluster's signal ends leases, locks and watches, and
   * writes get a new session.
   */
  #onClusterChange(endpoint: Endpoint, { node, floor = 0 }: Welcome, isSuccessor: boolean): void {
    const message = `the cluster was replaced by another one, which answers at ${endpoint}`;
    const error = new SeaworthyError('cluster_changed', message, { since: Math.max(1, floor) });
    const open = this.#channels.map((channel) => [channel, channel.leaveCluster(error)] as const);
    const waiting = this.#sessions.forget();
    const left = this.#cluster;
    this.#cluster = new AbortController();
    left.abort(error);
    for (const call of waiting) call.leaveCluster(error, isSuccessor);
    for (const [channel, calls] of open)
      for (const call of calls) {
        call.leaveCluster(error, isSuccessor);
        if (!call.settled) (call.idempotencyKey === undefined ? channel : this.#sessions).submit(call);
      }
    this.#events.emit('clusterChange', { endpoint, node });
  }

  #onLeader(leader: string): void {
    if (leader === this.#leader) return;
    const previous = this.#leader;
    this.#leader = leader;
    this.#events.emit('leaderChange', { leader, previous });
  }
}

const NOTHING = new Uint8Array(0);
