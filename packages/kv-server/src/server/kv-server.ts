import { type NodeEvent, type NodeId, RaftError, type RaftNode } from '@seaworthy/core';
import {
  type Address,
  type Certificates,
  diskOf,
  formatAddress,
  isWildcard,
  Member,
  type MemberProgram,
  pause,
  SERVER_REMEDIES,
  within,
  withDigests,
  type DigestMonitor,
} from '@seaworthy/replica/internal';

import { paceApplying } from '../admission/pace-applying.ts';
import { memberIdOf } from '../api/etcd/ids.ts';
import type { ClientApis } from '../api/listener/client-listener.ts';
import { reportNode } from '../api/live/node-probes.ts';
import { NativeApi } from '../api/native/native-api.ts';
import { LoopDelay } from '../health/loop-delay.ts';
import { Metrics } from '../health/metrics.ts';
import { MonitoredLogStore } from '../health/monitored-log-store.ts';
import { NodeMonitor } from '../health/node-monitor.ts';
import { ReadMonitor } from '../health/read-monitor.ts';
import type { ServerStatus } from '../health/status.ts';
import { NEWEST_LEVEL, SERVING_LEVEL } from '../machine/entries/level.ts';
import { KvStateMachine, type Replies } from '../machine/kv-state-machine.ts';
import { Accounts } from '../service/auth/accounts.ts';
import { RootCreator } from '../service/auth/root-creator.ts';
import { Backups } from '../service/backups.ts';
import { createService } from '../service/intercept/intercepted-service.ts';
import type { KvService } from '../service/kv-service.ts';
import { reclaimWhenIdle } from '../service/reclaim-when-idle.ts';
import { Tracer } from '../tracing/tracer.ts';
import { VERSION } from '../version.ts';
import { Archiving } from './archiving.ts';
import { changeMembers } from './change-members.ts';
import { checkOptionNames } from './check-option-names.ts';
import { createDigestMonitor } from './create-digest-monitor.ts';
import { assertServerDirectory } from './directory-kind.ts';
import { DiskTrimmer } from './disk-trimmer.ts';
import { finishRequests, STOP_ENDS_MS } from './finish-requests.ts';
import { handshakeOf } from './handshake.ts';
import { MemberMemory } from './member-memory.ts';
import { MemoryReports } from './memory-reports.ts';
import { openApis } from './open-apis.ts';
import { advertisedUrl, openClientCertificates } from './open-certificates.ts';
import { prepareStop, transferPaused, withHandover } from './prepare-stop.ts';
import { ProtectionGuard } from './protection-guard.ts';
import { completeOptions, type CompleteOptions, type KvServerOptions } from './server-options.ts';
import { serviceSettings } from './service-settings.ts';
import { startConditions } from './start-conditions.ts';
import { tapTransport } from './tap-transport.ts';

/**
 * Time limits for the last phases of a stop, in milliseconds. These phases get less time if finishing the requests has
 * taken long.
 */
const LINGER_MS = 1000;
const CLOSE_MS = 2000;
/** The interval at which `ready` checks for readiness, once a leader is known. */
const READY_MS = 5;

/** One node of a cluster with its client APIs, within this process. Created by {@link startServer}. */
export class KvServer {
  readonly #options: CompleteOptions;
  readonly #member: Member<Replies>;
  /** Null if this node does not know how much memory it may use. */
  readonly #memory: MemberMemory | null;
  readonly #memoryReports: MemoryReports | null;
  readonly #stateMachine: KvStateMachine;
  readonly #monitor: NodeMonitor;
  readonly #service: KvService;
  readonly #native: NativeApi;
  readonly #digests: DigestMonitor;
  /** Created at the first scrape. */
  #metrics: Metrics | null = null;
  readonly #loopDelay: LoopDelay;
  readonly #backups: Backups;
  readonly #archiving: Archiving;
  #trimmer: DiskTrimmer | null = null;
  readonly #rootCreator: RootCreator | null;
  readonly #protection: ProtectionGuard;
  readonly #tracer: Tracer | null;
  #listener: ClientApis | null = null;
  readonly #certificates: Certificates[] = [];
  #stopped: Promise<void> | null = null;
  #reads: ReadMonitor | null = null;
  #stopReclaiming: (() => void) | null = null;
  #hasEnded = false;
  /** The calls of `ready` that wait for a leader. */
  readonly #onceLed: (() => void)[] = [];

  /** @internal */
  constructor(complete: CompleteOptions) {
    this.#loopDelay = new LoopDelay(complete.clock, complete.heartbeatMs);
    const options = { ...complete, clock: this.#loopDelay.clock };
    const { clock, random, clusterId, id, settings, stateMemory, tracing } = options;
    this.#options = options;
    const findUrl = (node: NodeId): string | null => this.#urlOf(node);
    const stateMachine = new KvStateMachine([random.uint32(), random.uint32()], options.layout);
    stateMachine.capacities = options.capacities;
    this.#stateMachine = stateMachine;
    this.#protection = this.#guardPorts();
    this.#monitor = new NodeMonitor({ clusterId, clock, stateMachine, findUrl });
    this.#memoryReports = stateMemory && new MemoryReports(clock, stateMemory, () => this.#member);
    const members = { node: () => this.node, transport: () => this.#memoryReports };
    const memory = stateMemory && new MemberMemory({ stateMemory, settings, stateMachine, ...members });
    this.#memory = memory;
    this.#monitor.quotaSetBy = () => memory?.quotaSetBy ?? [];
    const { syncs } = this.#monitor.meters;
    this.#member = new Member({ ...options, onSync: (what, ms) => syncs[what].observe(ms) }, this.#program());
    this.#monitor.scrubber = () => this.#member.scrubber;
    const onDropped = (message: string): void =>
      options.onWarning({ component: 'server', code: 'traces_dropped', message });
    this.#tracer = tracing ? new Tracer({ ...tracing, clock, random, node: id, onWarning: onDropped }) : null;
    this.#service = createService({
      stateMachine,
      ...serviceSettings(options),
      takesCertificates: () => this.#certificates.some(({ knowsClients }) => knowsClients),
      tracer: this.#tracer ?? undefined,
      fitSettings: memory === null ? undefined : (given) => memory.fit(given),
      maxAccessBytes: memory === null ? undefined : () => memory.maxAccessBytes,
      isReplaying: () =>
        this.#reads?.hasRead !== true && this.#member.membership?.restartGuard.isCurrent !== true,
      findUrl,
      memberLevel: () => this.#member.commonLevel,
    });
    this.#digests = createDigestMonitor(options, stateMachine, this.#monitor, this.#service.bulkThrottle);
    this.#backups = new Backups(this.#service, stateMachine, clock, random);
    this.#backups.identity = () => this.#member.membership?.memberIdentity?.identity;
    this.#archiving = new Archiving(clock, stateMachine, this.#service.privileges, this.#member);
    this.#archiving.attach(this.#monitor);
    const { rootPassword: password } = options;
    this.#rootCreator =
      password === undefined
        ? null
        : new RootCreator({ ...options, password, service: this.#service, machine: stateMachine });
    this.#protection.attach(this.#monitor);
    this.#monitor.isLevelDue = () => stateMachine.level < Math.max(SERVING_LEVEL, this.#member.possibleLevel);
    this.#native = new NativeApi({
      service: this.#service,
      clock,
      welcome: () => handshakeOf(options, { monitor: this.#monitor, stateMachine, findUrl }),
      onViolation: ({ remote, code, reason }) =>
        options.onWarning({ component: 'clients', code: String(code), message: `${remote}: ${reason}` }),
    });
  }

  /** Where clients reach this node. */
  get clientUrl(): string {
    const { host, port } = this.clientAddress;
    const address = formatAddress({ host: isWildcard(host) ? '127.0.0.1' : host, port });
    return advertisedUrl(this.#options.advertiseClients ?? `http://${address}`, this.#options);
  }

  /** @internal The address at which this node listens for clients, regardless of the address that it advertises. */
  get clientAddress(): Address {
    return this.#listener?.address ?? this.#options.listenClients;
  }

  /** @internal The feature level of the cluster, as far as this node has applied the log. */
  get featureLevel(): number {
    return this.#stateMachine.level;
  }

  /** @internal The memory that the keys, the values and the history take. */
  get storeBytes(): number {
    return this.#stateMachine.heldBytes;
  }

  /** @internal Whether the node belongs to a cluster, or did until it was removed. */
  get hasData(): boolean {
    return this.node !== null || this.#member.membership?.memberIdentity?.removed === true;
  }

  /** Where peers reach this node. */
  get peerAddress(): Address {
    return this.#member.peerAddress;
  }

  /**
   * The Raft node, for membership changes and inspection. Null before it has recovered, and while a node
   * without data is bootstrapping.
   */
  get node(): RaftNode<Replies> | null {
    return this.#member.node;
  }

  /** Executes encoded commands; every API uses it. */
  get service(): KvService {
    return this.#service;
  }

  /** Why the node failed and cannot continue, or null. */
  get failure(): Error | null {
    return this.#monitor.failure;
  }

  /**
   * The status of the node, or null before it has recovered. With `withHash`, the status includes a digest of the
   * node's state, which takes time in proportion to the size of that state.
   */
  status(withHash = false): ServerStatus | null {
    return this.#monitor.status(withHash);
  }

  /** @internal Whether the checks of `/readyz` pass. A full disk does not count, because the node still serves reads. */
  get isReady(): boolean {
    return this.#monitor.readiness().every(({ name, ok }) => ok || name === 'space');
  }

  /**
   * Resolves once this node is serving, which means that it has caught up with a leader and offers every operation that
   * all members support. Rejects with `stopped` if the node stops first, or with `invalid_argument` if it stops because
   * a port lacks protection.
   */
  async ready(): Promise<void> {
    while (!this.#hasEnded) {
      if (this.isReady) return;
      if (this.#service.leader !== null) await pause(this.#options.clock, READY_MS);
      else await new Promise<void>((resolve) => this.#onceLed.push(resolve));
    }
    const { failure } = this;
    if (failure instanceof RaftError && failure.code === 'invalid_argument') throw failure;
    throw new RaftError('stopped', 'the server ended before it was ready');
  }

  /**
   * Stops the server gracefully within 8 s. The server fails its readiness check, transfers leadership, sends clients
   * elsewhere, finishes their requests, and closes. Acknowledged writes are durable. It is safe to call this method
   * twice. The times `shutdownDelayMs` and `shutdownWaitMs` are added to the 8 s.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /**
   * @internal Reports this node's memory to the other members. Call it periodically if the limit of `headroom` can
   * change.
   */
  reportMemory(): void {
    this.#memoryReports?.sendIfDue();
  }

  /** @internal Opens all parts of the server. If one part fails, closes the parts that were already opened. */
  async run(): Promise<void> {
    try {
      await this.#open();
    } catch (error) {
      this.#stopped ??= this.#close();
      await this.#stopped;
      throw error;
    }
  }

  async #open(): Promise<void> {
    const { random, openStorage, dataDirectory } = this.#options;
    if (openStorage === undefined) await assertServerDirectory(dataDirectory);
    const accounts = new Accounts(this.#service.privileges, this.#stateMachine, random);
    const certificates = this.#keep('clients', await openClientCertificates(this.#options));
    this.#service.privileges.guard.requiresAccess = this.#protection.needsAccess;
    // The APIs open first, so that health checks are answered during recovery.
    this.#listener = await openApis(this.#options, {
      service: this.#service,
      machine: this.#stateMachine,
      native: this.#native,
      monitor: this.#monitor,
      readMetrics: (isOpenMetrics) => this.#readMetrics(isOpenMetrics),
      changeMembers: (change) => changeMembers(this.#member.membership, this.#protection, change),
      accounts,
      backups: this.#backups,
      logFeed: this.#archiving.feed,
      defragment: async () => (await this.#trimmer?.defragment()) ?? false,
      certificates,
    });
    this.#monitor.connections = () => this.#listener?.connections ?? 0;
    await this.#member.open();
    if (this.#protection.decidesAlone && this.node !== null) await this.ready();
  }

  #guardPorts(): ProtectionGuard {
    return new ProtectionGuard(this.#options, {
      machine: this.#stateMachine,
      member: () => this.#member,
      hasCaughtUp: () => this.#reads?.hasRead === true,
      service: () => this.#service,
      onRefused: (error) => {
        this.#stopped ??= this.#close();
        this.#onRefused(error);
      },
    });
  }

  #program(): MemberProgram<Replies> {
    const monitor = this.#monitor;
    return {
      stateMachine: this.#stateMachine,
      applyGate: paceApplying(this.#stateMachine),
      wrapSnapshot: (take) => this.#service.memoryGuard.paceSnapshot(take),
      traits: {
        release: VERSION,
        newestLevel: NEWEST_LEVEL,
        level: () => Math.max(SERVING_LEVEL, this.#stateMachine.level),
        clientUrl: () => this.clientUrl,
        report: (since) =>
          reportNode({ monitor, service: this.#service, machine: this.#stateMachine }, since),
        remedies: SERVER_REMEDIES,
        listAddsMembers: false,
        adoptsLegacyData: true,
        servesLocalReads: true,
        stateMemory: this.#options.stateMemory?.(),
        assertMayFound: () => this.#protection.assertMayFound(),
        whyTooSmall: (stateMemory) => this.#memory?.whyTooSmall(stateMemory) ?? null,
      },
      openLog: (storage) => {
        this.#trimmer = new DiskTrimmer(this.#options.clock, this.#stateMachine, storage, () => this.node);
        const message = 'disk space could not be freed';
        this.#trimmer.onError = (error) =>
          this.#options.onWarning({ component: 'server', code: 'trim_failed', message, error });
        monitor.disk = () => diskOf(storage);
        monitor.conditions = startConditions(this.#options, storage, this.#member, {
          stateMachine: this.#stateMachine,
          protection: () => this.#protection.problem,
          certificates: this.#certificates,
          digests: this.#digests,
          smallMembers: () => this.#memory?.problems ?? [],
        });
        const log = this.#archiving.wrap(storage.logStore);
        monitor.log = new MonitoredLogStore(log, this.#options.clock, this.#tracer);
        return monitor.log;
      },
      extendHooks: (given) => {
        const hooks = this.#archiving.extend(this.#memoryReports?.extend(given) ?? given);
        return withDigests(withHandover(this.#protection.extend(hooks), this.#service), this.#digests);
      },
      wrapTransport: (transport) => {
        monitor.meters.peers.attach(transport);
        return tapTransport(transport, monitor.messages.see, this.#service.leaderTasks.stampForwarded);
      },
      onCertificates: (certificates) => this.#keep('peers', certificates),
      onMembership: (membership) => {
        monitor.membership = membership;
        membership.isServing = () => monitor.isServing;
        membership.aroundTransfer = (transfer) =>
          transferPaused(this.#member, this.#service, this.#options, transfer);
      },
      onNode: (node) => {
        monitor.node = node;
        this.#service.attach(node);
        monitor.reads = this.#reads = new ReadMonitor(node, this.#options.clock);
        this.#stopReclaiming = reclaimWhenIdle(
          this.#options.clock,
          this.#service.bulkThrottle,
          this.#stateMachine,
          node,
        );
        this.#wakeReady();
        this.#rootCreator?.start();
        this.#protection.start();
        const { network, membership } = this.#member;
        const identity = membership?.memberIdentity?.identity ?? '';
        if (network !== null) this.#digests.attach({ node, network, identity });
      },
      onEvent: (event) => this.#onEvent(event),
      onRefused: (error) => this.#onRefused(error),
    };
  }

  #onRefused(error: Error): void {
    this.#monitor.failure = error;
    this.#endReady();
    this.#options.onFailure(error);
  }

  #keep(use: 'clients' | 'peers', certificates: Certificates | null): Certificates | null {
    if (certificates === null) return null;
    this.#certificates.push(certificates);
    if (certificates.current.context.ca === undefined) this.#protection.onMissingAuthority(use);
    return certificates;
  }

  #readMetrics(isOpenMetrics?: boolean): Promise<string> {
    this.#metrics ??= new Metrics({
      status: () => this.node?.status() ?? null,
      monitor: this.#monitor,
      service: this.#service,
      native: this.#native,
      apis: () => this.#listener,
      certificates: () => this.#certificates,
      memberIdOf,
      loopDelay: this.#loopDelay,
      stateMachine: this.#stateMachine,
    });
    return Promise.resolve(this.#metrics.toText(isOpenMetrics));
  }

  #onEvent(event: NodeEvent): void {
    this.#monitor.see(event);
    this.#trimmer?.see(event);
    this.#archiving.see(event);
    this.#options.onEvent(event);
    if (event.type === 'role') this.#wakeReady();
    if (event.type === 'stopped' || event.type === 'failed') this.#endReady();
    if (event.type === 'failed') this.#options.onFailure(event.error);
  }

  #wakeReady(): void {
    for (const resolve of this.#onceLed.splice(0)) resolve();
  }

  #endReady(): void {
    this.#hasEnded = true;
    this.#reads?.stop();
    this.#stopReclaiming?.();
    this.#wakeReady();
  }

  #urlOf(node: NodeId): string | null {
    return node === (this.node?.id ?? this.#options.id)
      ? this.clientUrl
      : (this.#member.transport?.peerFacts(node)?.['clientUrl'] ?? null);
  }

  async #stop(): Promise<void> {
    const { shutdownDelayMs, shutdownWaitMs } = this.#options;
    this.#monitor.stopping = true;
    if (shutdownDelayMs + shutdownWaitMs > 0) await prepareStop(this.#member, this.#service, this.#options);
    const parts = {
      member: this.#member,
      service: this.#service,
      native: this.#native,
      apis: this.#listener,
    };
    const beganAt = this.#options.clock.monotonicNow();
    await finishRequests(parts, this.#options);
    await this.#close(beganAt);
  }

  async #close(beganAt = Infinity): Promise<void> {
    const { clock } = this.#options;
    const limit = (ms: number, endsMs: number): number =>
      Math.max(0, Math.min(ms, beganAt + endsMs - clock.monotonicNow()));
    await this.#member.stopTasks();
    this.#digests.stop();
    this.#rootCreator?.stop();
    this.#protection.stop();
    this.#endReady();
    this.#monitor.conditions?.stop();
    this.#backups.close();
    for (const certificates of this.#certificates) certificates.stop();
    const listener = this.#listener;
    const apis = Promise.all([this.#native.close(), listener?.close()]);
    if (!(await within(clock, limit(LINGER_MS, STOP_ENDS_MS.connections), apis))) listener?.closeNow();
    const closed = Promise.allSettled([this.#member.close(), this.#tracer?.close()]);
    await within(clock, limit(CLOSE_MS, STOP_ENDS_MS.storage), closed);
  }
}

/**
 * Starts a node of a cluster within this process. Resolves when the node has recovered and takes part in the
 * cluster, although it may not have a leader yet. Fails with a `StorageError`, a `TransportError` or a `RaftError`,
 * or as `net.Server` does when the address for clients is not available. After a failure, nothing stays open.
 */
export async function startServer(options: KvServerOptions): Promise<KvServer> {
  checkOptionNames(options);
  const server = new KvServer(completeOptions(options));
  await server.run();
  return server;
}
