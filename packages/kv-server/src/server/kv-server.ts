import {
  type NodeEvent,
  nodeId,
  type NodeId,
  RaftError,
  type RaftNode,
  startNode,
  type Transport,
} from '@seaworthy/core';
import {
  type Address,
  type Certificates,
  type Change,
  commonLevel,
  type Disk,
  DiskMonitor,
  diskOf,
  formatAddress,
  isPeerNetwork,
  isWildcard,
  type MemberIdentity,
  MemberRecordStore,
  Membership,
  MembershipError,
  type PeerNetwork,
  readStoredState,
  UNKNOWN_DISK,
  withDiskReport,
  within,
} from '@seaworthy/replica/internal';

import type { ClientApis } from '../api/listener/client-listener.ts';
import { reportNode } from '../api/live/node-probes.ts';
import { NativeApi } from '../api/native/native-api.ts';
import { Conditions } from '../health/conditions.ts';
import { tapTransport } from '../health/message-ring.ts';
import { Metrics } from '../health/metrics.ts';
import { MonitoredLogStore } from '../health/monitored-log-store.ts';
import { NodeMonitor } from '../health/node-monitor.ts';
import type { ServerStatus } from '../health/status.ts';
import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import { KvStateMachine, type Replies } from '../machine/kv-state-machine.ts';
import { Accounts } from '../service/auth/accounts.ts';
import { Backups } from '../service/backups.ts';
import { KvService } from '../service/kv-service.ts';
import { Tracer } from '../tracing/tracer.ts';
import { handshakeOf } from './handshake.ts';
import { factsOfOthers, fitToMembers, withMemoryFact } from './member-memory.ts';
import { isAlone, membershipOptions, membersIn } from './membership-options.ts';
import { openApis } from './open-apis.ts';
import { advertisedUrl, openClientCertificates, openPeerCertificates } from './open-certificates.ts';
import { openDirectory } from './open-directory.ts';
import { createPeerTransport } from './peer-transport.ts';
import { raftOptionsOf } from './raft-options.ts';
import {
  completeOptions,
  type CompleteOptions,
  type KvServerOptions,
  type OpenStorage,
} from './server-options.ts';
import { startScrubber } from './start-scrubber.ts';

/** Time limits for the phases of a graceful stop, in milliseconds: less than 8 s in total. */
const TRANSFER_MS = 2000;
const DRAIN_MS = 2500;
const LINGER_MS = 1000;
const CLOSE_MS = 2000;

/** One node of a cluster with its client APIs, within this process. Created by {@link startServer}. */
export class KvServer {
  readonly #options: CompleteOptions;
  readonly #members: ReadonlyMap<NodeId, Address>;
  readonly #stateMachine: KvStateMachine;
  readonly #monitor: NodeMonitor;
  readonly #service: KvService;
  readonly #native: NativeApi;
  /** Created at the first scrape. */
  #metrics: Metrics | null = null;
  readonly #backups: Backups;
  readonly #tracer: Tracer | null;
  #listener: ClientApis | null = null;
  readonly #certificates: Certificates[] = [];
  #storage: OpenStorage | null = null;
  #diskMonitor: DiskMonitor | null = null;
  #transport: Transport | null = null;
  #peerAddress: () => Address;
  #node: RaftNode<Replies> | null = null;
  /** Null if a custom storage or transport does not support it; the options alone then define the members. */
  #membership: Membership | null = null;
  /** The bootstrap, while it runs in the background. */
  #bootstrapping: Promise<void> = Promise.resolve();
  #stopped: Promise<void> | null = null;
  readonly #onceReady: ((error: RaftError | null) => void)[] = [];

  /** @internal */
  constructor(options: CompleteOptions) {
    const { clock, random, clusterId, id, limits, settings, authorise, maxRequestMemoryBytes } = options;
    const { stateMemory, tracing } = options;
    this.#options = options;
    this.#peerAddress = () => options.listenPeers;
    this.#members = membersIn(options);
    const findUrl = (node: NodeId): string | null => this.#urlOf(node);
    const stateMachine = new KvStateMachine([random.uint32(), random.uint32()], options.layout);
    this.#stateMachine = stateMachine;
    this.#monitor = new NodeMonitor({ clusterId, clock, stateMachine, findUrl });
    const onDropped = (message: string): void =>
      options.onWarning({ component: 'server', code: 'traces_dropped', message });
    this.#tracer = tracing ? new Tracer({ ...tracing, clock, random, node: id, onWarning: onDropped }) : null;
    const others = (): ReturnType<typeof factsOfOthers> => factsOfOthers(this.#node, this.#transport);
    this.#service = new KvService({
      stateMachine,
      clock,
      limits,
      maxRequestMemoryBytes,
      headroom: options.headroom,
      maxQueueDelayMs: options.maxQueueDelayMs,
      rates: options.rates,
      audit: options.audit,
      takesCertificates: () => this.#certificates.some(({ knowsClients }) => knowsClients),
      tracer: this.#tracer ?? undefined,
      settings,
      fitSettings:
        stateMemory === null
          ? undefined
          : (given) => fitToMembers(given, { stateMemory, others: others(), current: stateMachine.settings }),
      onInternal: (error) =>
        options.onWarning({ component: 'server', code: 'internal', message: 'a read failed', error }),
      isReplaying: () => (this.#node?.status().applied ?? 0) < (this.#membership?.memberIdentity?.since ?? 0),
      findUrl,
      forwardWrites: options.forwardProposals,
      memberLevel: () => commonLevel(this.#node, this.#transport, NEWEST_LEVEL),
      ...(authorise === undefined ? {} : { authorise }),
    });
    this.#backups = new Backups(this.#service, stateMachine, clock, random);
    this.#native = new NativeApi({
      service: this.#service,
      clock,
      welcome: () =>
        handshakeOf(options, { node: this.#node, membership: this.#membership, stateMachine, findUrl }),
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

  /** @internal Where this node listens for clients, whatever it advertises. */
  get clientAddress(): Address {
    return this.#listener?.address ?? this.#options.listenClients;
  }

  /** @internal The feature level of the cluster, as far as this node has applied the log. */
  get featureLevel(): number {
    return this.#stateMachine.level;
  }

  /** Where peers reach this node. */
  get peerAddress(): Address {
    return this.#peerAddress();
  }

  /**
   * The Raft node, for membership changes and inspection. Null before it has recovered, and while a node
   * without data is bootstrapping.
   */
  get node(): RaftNode<Replies> | null {
    return this.#node;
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
   * Status of the node, or null before it has recovered. With `withHash`, also a digest of its state, which takes
   * time in proportion to that.
   */
  status(withHash = false): ServerStatus | null {
    return this.#monitor.status(withHash);
  }

  /**
   * Resolves once a leader is known, here or elsewhere in the cluster; before, every write is refused. Rejects with
   * `stopped` when the node ends first.
   */
  async ready(): Promise<void> {
    const node = this.#node;
    if (node !== null && node.status().leader !== null) return;
    await new Promise<void>((resolve, reject) => {
      this.#onceReady.push((error) => (error === null ? resolve() : reject(error)));
      if (this.#monitor.failure !== null || this.#stopped !== null) this.#settleReady();
    });
  }

  /**
   * Stops gracefully within 8 s: fails readiness, transfers leadership, refuses new requests, drains those in
   * flight, and closes. Acknowledged writes are durable. Safe to call twice.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  /** @internal Opens everything, or closes again what was opened before something failed. */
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
    const { clock, id, random, waitToBeAdded } = this.#options;
    const accounts = new Accounts(this.#service.privileges, this.#stateMachine, random);
    // The APIs open first, so that health checks are answered during recovery.
    this.#listener = await openApis(this.#options, {
      service: this.#service,
      machine: this.#stateMachine,
      native: this.#native,
      monitor: this.#monitor,
      readMetrics: (isOpenMetrics) => this.#readMetrics(isOpenMetrics),
      changeMembers: (change) => this.#changeMembers(change),
      accounts,
      backups: this.#backups,
      certificates: this.#keep(await openClientCertificates(this.#options)),
    });
    this.#monitor.connections = () => this.#listener?.connections ?? 0;
    this.#storage = await openDirectory(this.#options, !isAlone(this.#options));
    this.#monitor.disk = () => (this.#storage === null ? null : diskOf(this.#storage));
    this.#monitor.conditions = this.#startConditions();
    this.#monitor.log = new MonitoredLogStore(this.#storage.logStore, clock, this.#tracer);
    const { note } = this.#storage;
    const record = note === undefined ? null : await MemberRecordStore.open(note, random);
    const membership = record === null ? null : this.#createMembership(record);
    this.#transport = await this.#createTransport(membership);
    if (membership === null || !isPeerNetwork(this.#transport)) {
      await this.#takePart(id, waitToBeAdded ? [] : [...this.#members.keys()]);
      return;
    }
    this.#membership = membership;
    this.#monitor.membership = membership;
    await this.#findIdentity(membership, this.#transport, this.#monitor.log, this.#storage);
  }

  /**
   * Loads the stored identity, or else bootstraps in the background: the other nodes may start much later.
   */
  async #findIdentity(
    membership: Membership,
    network: PeerNetwork,
    log: MonitoredLogStore,
    { snapshotStore }: OpenStorage,
  ): Promise<void> {
    membership.attachNetwork(network);
    await network.open();
    const stored = await readStoredState((omitThrough) => log.preload(omitThrough), snapshotStore);
    if (this.#options.waitToBeAdded && membership.memberIdentity === null) {
      await membership.start();
      await this.#takePart(this.#options.id, []);
      return;
    }
    const identity = await membership.loadIdentity(stored);
    if (identity !== null) return await this.#startAs(membership, network, identity);
    const bootstrapping = this.#bootstrap(membership, network);
    if (isAlone(this.#options)) return await bootstrapping;
    this.#bootstrapping = bootstrapping.catch((error: unknown) => this.#giveUp(error as Error));
  }

  async #bootstrap(membership: Membership, network: PeerNetwork): Promise<void> {
    const identity = await membership.bootstrap();
    if (identity !== null && this.#stopped === null) await this.#startAs(membership, network, identity);
  }

  async #startAs(
    membership: Membership,
    network: PeerNetwork,
    { id, founders }: MemberIdentity,
  ): Promise<void> {
    if (id !== this.#options.id) network.rename(id);
    await membership.start();
    await this.#takePart(id, Object.keys(founders).map(nodeId));
  }

  async #takePart(id: NodeId, voters: readonly NodeId[]): Promise<void> {
    const { log } = this.#monitor;
    const [storage, transport] = [this.#storage, this.#transport];
    if (log === null || storage === null || transport === null)
      throw new Error('the storage is not open yet');
    const node = await this.#startNode(id, voters, log, storage, transport);
    this.#node = node;
    this.#monitor.node = node;
    this.#membership?.attachNode(node);
    this.#service.attach(node);
    this.#monitor.scrubber = startScrubber(this.#options, node, storage, () =>
      this.#membership?.renewRecord(),
    );
    const { clock, onWarning } = this.#options;
    if (isPeerNetwork(transport))
      this.#diskMonitor = new DiskMonitor({
        clock,
        node,
        network: transport,
        readDisk: () => diskOf(storage),
        onWarning,
      });
  }

  /** Fails the server, because the node cannot join its cluster or must leave it. */
  #giveUp(error: Error): void {
    if (this.#stopped !== null) return;
    this.#monitor.failure = error;
    this.#settleReady();
    this.#membership?.stop();
    // `onFailure` reports the cause; a further error while stopping adds nothing.
    this.#node?.stop().catch(() => undefined);
    this.#options.onFailure(error);
  }

  async #changeMembers(change: Change): Promise<unknown> {
    if (this.#membership === null)
      throw new MembershipError('no_leader', 'this server is still recovering, or does not support members');
    return await this.#membership.change(change);
  }

  #createMembership(record: MemberRecordStore): Membership {
    const options = membershipOptions(this.#options, this.#members, () => this.peerAddress);
    const onRefused = (error: Error): void => this.#giveUp(error);
    const level = (): number => this.#stateMachine.level;
    const sources = { monitor: this.#monitor, service: this.#service, machine: this.#stateMachine };
    const report = (since: number): unknown => reportNode(sources, since);
    return new Membership({ ...options, clientUrl: () => this.clientUrl, level, report, onRefused }, record);
  }

  #startConditions(): Conditions {
    const { clock, onWarning, memoryBytes } = this.#options;
    return new Conditions({
      clock,
      memoryBytes,
      stateMachine: this.#stateMachine,
      disk: () => this.#monitor.disk(),
      space: async () => (await this.#storage?.space?.()) ?? null,
      certificates: this.#certificates,
      onWarning,
    });
  }

  #keep(certificates: Certificates | null): Certificates | null {
    if (certificates !== null) this.#certificates.push(certificates);
    return certificates;
  }

  async #createTransport(membership: Membership | null): Promise<Transport> {
    const { createTransport, stateMemory } = this.#options;
    const readDisk = (): Disk => (this.#storage === null ? UNKNOWN_DISK : diskOf(this.#storage));
    const hooks =
      membership === null ? null : withMemoryFact(withDiskReport(membership, readDisk), stateMemory);
    if (createTransport !== undefined) return createTransport(hooks);
    const certificates = this.#keep(await openPeerCertificates(this.#options));
    const transport = createPeerTransport(this.#options, hooks, membership, certificates);
    this.#peerAddress = () => transport.address();
    return transport;
  }

  #startNode(
    id: NodeId,
    voters: readonly NodeId[],
    logStore: MonitoredLogStore,
    { snapshotStore }: OpenStorage,
    transport: Transport,
  ): Promise<RaftNode<Replies>> {
    return startNode({
      ...raftOptionsOf(this.#options),
      id,
      voters,
      logStore,
      snapshotStore,
      transport: tapTransport(transport, (to, message) => this.#monitor.messages.see(to, message)),
      stateMachine: this.#stateMachine,
      onEvent: (event) => this.#onEvent(event),
    });
  }

  #readMetrics(isOpenMetrics?: boolean): Promise<string> {
    this.#metrics ??= new Metrics({
      status: () => this.#node?.status() ?? null,
      monitor: this.#monitor,
      service: this.#service,
      native: this.#native,
      apis: () => this.#listener,
      certificates: () => this.#certificates,
      stateMachine: this.#stateMachine,
    });
    return this.#metrics.toText(isOpenMetrics);
  }

  #onEvent(event: NodeEvent): void {
    this.#monitor.see(event);
    this.#options.onEvent(event);
    if (event.type === 'configuration') this.#membership?.onConfiguration(event.configuration);
    if (
      event.type === 'stopped' ||
      event.type === 'failed' ||
      (event.type === 'role' && event.leader !== null)
    )
      this.#settleReady();
    if (event.type === 'failed') this.#options.onFailure(event.error);
  }

  #settleReady(): void {
    const leader = this.#node?.status().leader ?? null;
    const error =
      this.#monitor.failure === null && leader !== null
        ? null
        : new RaftError('stopped', 'the server ended before a leader was known');
    for (const settle of this.#onceReady.splice(0)) settle(error);
  }

  #urlOf(node: NodeId): string | null {
    return node === (this.#node?.id ?? this.#options.id)
      ? this.clientUrl
      : (this.#transport?.peerFacts(node)?.['clientUrl'] ?? null);
  }

  async #stop(): Promise<void> {
    const { clock } = this.#options;
    this.#monitor.stopping = true;
    if (this.#node !== null) await within(clock, TRANSFER_MS, this.#node.transferLeadership());
    this.#service.refuseNew();
    await within(clock, DRAIN_MS, this.#service.drained());
    await this.#close();
  }

  async #close(): Promise<void> {
    const { clock } = this.#options;
    this.#membership?.stop();
    await within(clock, CLOSE_MS, this.#bootstrapping);
    // A running node settles `ready` through its `stopped` event.
    if (this.#node === null) this.#settleReady();
    this.#monitor.scrubber?.stop();
    this.#diskMonitor?.stop();
    this.#monitor.conditions?.stop();
    this.#backups.close();
    for (const certificates of this.#certificates) certificates.stop();
    const listener = this.#listener;
    const apis = Promise.all([this.#native.close(), listener?.close()]);
    if (!(await within(clock, LINGER_MS, apis))) listener?.closeNow();
    // Without a node, the transport must be closed here; the storage always is.
    const closeNode = this.#node === null ? this.#transport?.close() : this.#node.stop();
    await within(
      clock,
      CLOSE_MS,
      Promise.all([closeNode]).finally(() => this.#storage?.close()),
    );
    this.#metrics?.close();
    if (this.#tracer !== null) await within(clock, LINGER_MS, this.#tracer.close());
  }
}

/**
 * Starts a node of a cluster within this process, and resolves when it has recovered and takes part; it may not have a
 * leader yet. Fails with a `StorageError`, a `TransportError`, a `RaftError`, or as `net.Server` does when the address
 * for clients is not to be had; nothing stays open then.
 */
export async function startServer(options: KvServerOptions): Promise<KvServer> {
  const server = new KvServer(completeOptions(options));
  await server.run();
  return server;
}
