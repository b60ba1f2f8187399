import {
  nodeId,
  startNode,
  type Entry,
  type LogPosition,
  type NodeEvent,
  type NodeId,
  type NodeOptions,
  type NodeWarning,
  type RaftNode,
  type SnapshotStore,
  type StateMachine,
  type Transport,
} from '@seaworthy/core';

import { commonLevel } from '../membership/common-level.ts';
import { MembershipError } from '../membership/errors.ts';
import { MemberRecordStore } from '../membership/member-record-store.ts';
import type { AppliedDigest, MemberIdentity } from '../membership/member-record.ts';
import { Membership } from '../membership/membership.ts';
import { Departure } from '../membership/orchestration/departure.ts';
import { RejoinMonitor } from '../membership/orchestration/rejoin-monitor.ts';
import { ScaleDownMonitor } from '../membership/orchestration/scale-down-monitor.ts';
import { isPeerNetwork, type PeerHooks, type PeerNetwork } from '../membership/peers.ts';
import { RivalMonitor } from '../membership/rival-monitor.ts';
import { historyConflict } from '../membership/rollback-guard.ts';
import { readStoredState, type StoredState } from '../membership/stored-state.ts';
import type { Housekeeping, ProgramTraits } from '../membership/types.ts';
import type { Certificates } from '../tls/certificates.ts';
import { formatAddress, type Address } from '../util/address.ts';
import { within } from '../util/deadline.ts';
import { afterSnapshotWrite } from './after-snapshot-write.ts';
import { DiskMonitor, diskOf, withDiskReport } from './disk-monitor.ts';
import { given, RAFT_OPTIONS } from './engine-options.ts';
import type { MemberOptions, OpenStorage } from './member-options.ts';
import { isAlone, membershipOptions, membersIn } from './membership-options.ts';
import { openDirectory } from './open-directory.ts';
import { openPeerCertificates } from './peer-certificates.ts';
import { createPeerTransport } from './peer-transport.ts';
import { PreloadedLogStore } from './preloaded-log-store.ts';
import type { Scrubber } from './scrubber.ts';
import { startScrubber } from './start-scrubber.ts';

/**
 * The maximum size of an entry. It is enough for the longest request, together with the short requests that may share
 * its entry. Peers accept frames of up to 16 MiB.
 */
const MAX_ENTRY_BYTES = 12 * 1_048_576;
/** Time limits for the phases of a graceful stop, in milliseconds. */
const TRANSFER_MS = 2000;
const BOOTSTRAP_END_MS = 2000;
const SAVE_MARKS_MS = 2000;

/** What a member knows once it belongs to a cluster, but before Raft runs. */
export interface MemberStart {
  readonly storage: OpenStorage;
  readonly stored: StoredState;
  readonly identity: MemberIdentity;
  readonly network: PeerNetwork;
  /** The peer addresses of the other members, as far as they are known. */
  readonly peerAddresses: readonly string[];
}

/** What the program that embeds a member provides to it, and the callbacks through which the member reports back. */
export interface MemberProgram<Result> {
  readonly stateMachine: StateMachine<Result> & { readonly housekeeping?: Housekeeping };
  readonly applyGate?: NodeOptions<Result>['applyGate'];
  readonly wrapSnapshot?: NodeOptions<Result>['wrapSnapshot'];
  readonly traits: ProgramTraits;
  /** Returns the digest to store together with the commit marks. */
  readonly latestDigest?: MemberRecordStore['latestDigest'];
  /** Called once the directory is open; returns the log store that the node is to use. */
  readonly openLog?: (storage: OpenStorage) => PreloadedLogStore;
  /** Adds the program's own handshake facts and peer requests. */
  readonly extendHooks: (hooks: PeerHooks) => PeerHooks;
  /** Returns the transport that the Raft node is to use. */
  readonly wrapTransport?: (transport: Transport) => Transport;
  readonly onCertificates?: (certificates: Certificates) => void;
  readonly onMembership?: (membership: Membership) => void;
  /** Awaited before Raft runs. */
  readonly prepare?: (start: MemberStart) => Promise<void>;
  /** Called once Raft runs. */
  readonly onNode: (node: RaftNode<Result>) => void;
  readonly onEvent: (event: NodeEvent) => void;
  /** Called when the node cannot join its cluster or must leave it, and has stopped taking part. */
  readonly onRefused: (error: Error) => void;
}

/** The open directory and network of a member. */
interface Ports {
  readonly storage: OpenStorage;
  readonly log: PreloadedLogStore;
  readonly transport: Transport;
}

/**
 * One Raft node with its disk and network, from opening its directory to shutting down. To stop it gracefully, call
 * `handOver`, `stopTasks` and `close`, in this order. After a failed `open`, call only the last two.
 */
export class Member<Result> {
  readonly #options: MemberOptions;
  readonly #program: MemberProgram<Result>;
  readonly #members: ReadonlyMap<NodeId, Address>;
  #storage: OpenStorage | null = null;
  #record: MemberRecordStore | null = null;
  #storedDigest: AppliedDigest | undefined;
  #transport: Transport | null = null;
  #certificates: Certificates | null = null;
  #peerAddress: () => Address;
  #membership: Membership | null = null;
  #node: RaftNode<Result> | null = null;
  #scrubber: Scrubber | null = null;
  #diskMonitor: DiskMonitor | null = null;
  #rivalMonitor: RivalMonitor | null = null;
  #rejoinMonitor: RejoinMonitor | null = null;
  #scaleDownMonitor: ScaleDownMonitor | null = null;
  /** The bootstrap, while it runs in the background. */
  #bootstrapping: Promise<void> = Promise.resolve();
  #isStopping = false;
  #isClosed = false;
  #isObsolete = false;

  constructor(options: MemberOptions, program: MemberProgram<Result>) {
    this.#options = options;
    this.#program = program;
    this.#members = membersIn(options);
    this.#peerAddress = () => options.listenPeers;
  }

  /** Null before the node has recovered, and while a node without data is bootstrapping. */
  get node(): RaftNode<Result> | null {
    return this.#node;
  }

  get transport(): Transport | null {
    return this.#transport;
  }

  /** The transport, if it carries peer requests. */
  get network(): PeerNetwork | null {
    return this.#transport !== null && isPeerNetwork(this.#transport) ? this.#transport : null;
  }

  /**
   * Null if a custom storage or transport does not support membership. In that case, the options alone define the
   * members.
   */
  get membership(): Membership | null {
    return this.#membership;
  }

  /** An entry that was known to be committed before this start. */
  get committed(): LogPosition | undefined {
    const marked = this.#membership?.restartGuard.restored ?? this.#membership?.rollbackGuard.marks.committed;
    return (this.#storedDigest?.index ?? 0) > (marked?.index ?? 0) ? this.#storedDigest : marked;
  }

  /** The last digest that was stored before this start, if the log reaches its index. */
  get storedDigest(): AppliedDigest | undefined {
    return this.#storedDigest;
  }

  /** Null before the directory is open. */
  get snapshotStore(): SnapshotStore | null {
    return this.#storage?.snapshotStore ?? null;
  }

  /** A description of the problem while a listed node runs another cluster; otherwise null. */
  get rival(): string | null {
    return this.#rivalMonitor?.problem ?? null;
  }

  get scrubber(): Scrubber | null {
    return this.#scrubber;
  }

  /** Where this node listens for peers. */
  get peerAddress(): Address {
    return this.#peerAddress();
  }

  /** The highest feature level that all members have reported. */
  get commonLevel(): number {
    return commonLevel(this.#node, this.#transport, this.#program.traits.newestLevel);
  }

  /**
   * The highest feature level that the members may all support, assuming that members which have not reported a level
   * support the newest level.
   */
  get possibleLevel(): number {
    const { newestLevel } = this.#program.traits;
    return commonLevel(this.#node, this.#transport, newestLevel, newestLevel);
  }

  /** Opens disk and network. A node without data that has peers goes on to bootstrap in the background. */
  async open(): Promise<void> {
    const { id, random, waitToBeAdded } = this.#options;
    const storage = await openDirectory(this.#options, !isAlone(this.#options));
    this.#storage = storage;
    const log = this.#program.openLog?.(storage) ?? new PreloadedLogStore(storage.logStore);
    const record = storage.note === undefined ? null : await MemberRecordStore.open(storage.note, random);
    this.#record = record;
    if (record !== null) record.latestDigest = this.#program.latestDigest;
    const membership = record === null ? null : this.#createMembership(record);
    const transport = await this.#createTransport(membership, storage);
    this.#transport = transport;
    const ports = { storage, log, transport };
    if (membership === null || !isPeerNetwork(transport)) {
      await this.#takePart(ports, id, waitToBeAdded ? [] : [...this.#members.keys()]);
      return;
    }
    this.#membership = membership;
    this.#program.onMembership?.(membership);
    await this.#findIdentity(ports, membership, transport);
  }

  /**
   * Lets the peers know that this node will stop. Returns null if the node is not a member, and so need not wait for
   * anything.
   */
  depart(): Departure | null {
    const { node, membership, network } = this;
    this.#rejoinMonitor?.stop();
    if (node === null || network === null || membership === null) return null;
    if (this.#isObsolete || membership.memberIdentity?.removed !== false) return null;
    membership.isStopping = true;
    return new Departure({
      node,
      membership,
      network,
      orchestrator: this.#options.orchestration?.orchestrator,
    });
  }

  /** Transfers leadership, if this node has it. */
  async handOver(): Promise<void> {
    this.#isStopping = true;
    if (this.#node !== null) await within(this.#options.clock, TRANSFER_MS, this.#node.transferLeadership());
  }

  /** Ends the bootstrap and all periodic work. Raft keeps running. */
  async stopTasks(): Promise<void> {
    this.#isStopping = true;
    this.#membership?.stop();
    await within(this.#options.clock, BOOTSTRAP_END_MS, this.#bootstrapping);
    // The bootstrap may have started the node meanwhile.
    this.#membership?.stop();
    this.#scrubber?.stop();
    this.#diskMonitor?.stop();
    this.#rivalMonitor?.stop();
    this.#rejoinMonitor?.stop();
    this.#scaleDownMonitor?.stop();
    this.#certificates?.stop();
  }

  /** Stops Raft, and closes network and disk. */
  async close(): Promise<void> {
    this.#isClosed = true;
    try {
      // A node closes its transport itself.
      await (this.#node === null ? this.#transport?.close() : this.#node.stop());
      await this.#membership?.restartGuard.close();
      await this.#record?.saveDigest();
    } finally {
      await this.#storage?.close();
    }
  }

  /**
   * Loads the stored identity. If there is none, the bootstrap runs in the background, because the other nodes may
   * start much later.
   */
  async #findIdentity(ports: Ports, membership: Membership, network: PeerNetwork): Promise<void> {
    const { log, storage } = ports;
    membership.attachNetwork(network);
    await network.open();
    const { committed } = membership.rollbackGuard.marks;
    const stored = await readStoredState(
      (snapshot) => log.preload(snapshot, committed.index),
      storage.snapshotStore,
    );
    const { digest } = this.#record ?? {};
    if ((digest?.index ?? 0) <= (stored.logState?.lastIndex ?? 0)) this.#storedDigest = digest;
    if (this.#options.waitToBeAdded && membership.memberIdentity === null) {
      await membership.start();
      await this.#takePart(ports, this.#options.id, []);
      return;
    }
    const startAs = async (identity: MemberIdentity): Promise<void> => {
      const { id, founders } = identity;
      if (id !== this.#options.id) network.rename(id);
      await this.#lookForRivals({ identity, stored, network });
      await membership.start();
      await this.#program.prepare?.({
        storage,
        stored,
        identity,
        network,
        peerAddresses: membership.otherAddresses,
      });
      await this.#takePart(ports, id, Object.keys(founders).map(nodeId));
    };
    const identity = await membership.loadIdentity(stored, log);
    this.#followOrchestrator(membership, network);
    if (identity?.removed === true) return;
    if (identity !== null) return await startAs(identity);
    const bootstrapping = membership.bootstrap().then(async (found) => {
      if (found !== null && !this.#isStopping) await startAs(found);
    });
    if (isAlone(this.#options)) return await bootstrapping;
    this.#bootstrapping = bootstrapping.catch((error: unknown) => this.#giveUp(error as Error));
  }

  async #lookForRivals({
    identity,
    stored,
    network,
  }: Pick<MemberStart, 'identity' | 'stored' | 'network'>): Promise<void> {
    if (this.#members.size < 2) return;
    this.#rivalMonitor = new RivalMonitor({
      listed: new Map([...this.#members].map(([name, address]) => [name, formatAddress(address)])),
      clock: this.#options.clock,
      identity,
      configuration: () => this.#node?.status().configuration ?? stored.configuration,
      send: (address, request) => network.ask(address, request),
      onRival: (message) => this.#options.onWarning({ component: 'peers', code: 'rival_cluster', message }),
      onRefused: (error) => this.#giveUp(error),
    });
    await this.#rivalMonitor.start();
  }

  #followOrchestrator(membership: Membership, network: PeerNetwork): void {
    const { orchestration, discover, clock, onWarning } = this.#options;
    if (orchestration === undefined || discover === undefined) return;
    const shared = {
      orchestrator: orchestration.orchestrator,
      clock,
      node: (): RaftNode<Result> | null => this.#node,
    };
    this.#rejoinMonitor = new RejoinMonitor({
      ...shared,
      membership,
      network,
      find: discover.find,
      onObsolete: (data) => {
        this.#isObsolete = true;
        orchestration.onObsolete(data);
      },
    });
    this.#scaleDownMonitor = new ScaleDownMonitor({
      ...shared,
      execute: (change) => membership.change(change),
      onProgress: (message) => onWarning({ component: 'server', code: 'waiting', message }),
    });
  }

  async #takePart({ storage, log, transport }: Ports, id: NodeId, voters: readonly NodeId[]): Promise<void> {
    const { clock, random, onWarning } = this.#options;
    log.onWritten = this.#membership?.restartGuard.recheck;
    const node = await startNode({
      ...given(this.#options, RAFT_OPTIONS),
      maxCommandBytes: MAX_ENTRY_BYTES,
      // The program decides for each write whether to forward it.
      forwardProposals: true,
      // The callbacks belong to the program itself, which cannot continue safely after one of them has thrown.
      callbackErrors: 'fail',
      clock,
      random,
      id,
      voters,
      committed: this.committed,
      logStore: log,
      snapshotStore: afterSnapshotWrite(storage.snapshotStore, () =>
        this.#membership?.rollbackGuard.update(),
      ),
      transport: this.#program.wrapTransport?.(transport) ?? transport,
      stateMachine: this.#program.stateMachine,
      applyGate: (entries) => this.#gate(entries),
      wrapSnapshot: this.#program.wrapSnapshot,
      onEvent: (event) => {
        if (event.type === 'warning') return this.#onNodeWarning(event);
        this.#program.onEvent(event);
        if (event.type === 'configuration') this.#membership?.onConfiguration(event.configuration);
      },
    });
    // `stopTasks` waits only briefly for a slow start, so the member may have been closed in the meantime.
    if (this.#isClosed) return await node.stop();
    this.#node = node;
    this.#membership?.attachNode(node);
    this.#rivalMonitor?.attach(node);
    this.#program.onNode(node);
    this.#scrubber = startScrubber(this.#options, node, storage, () => this.#membership?.renewRecord());
    if (isPeerNetwork(transport))
      this.#diskMonitor = new DiskMonitor({
        clock,
        node,
        network: transport,
        readDisk: () => diskOf(storage),
        onWarning,
      });
  }

  /**
   * Passes on only some warnings. The others are advice for callers of `startNode`, and a member has its own checks for
   * lost and stale data.
   */
  #onNodeWarning({ code, message, node }: NodeWarning): void {
    const { onWarning } = this.#options;
    const { remedies } = this.#program.traits;
    if (code === 'unreadable_snapshot') onWarning({ component: 'storage', code, message });
    if (code === 'slow_election')
      onWarning({
        component: 'peers',
        code,
        message: message.replace('electionTimeoutMs', remedies.electionTimeout),
      });
    if (code === 'history_conflict') this.#giveUp(historyConflict(node ?? 'the leader', remedies));
  }

  #gate(entries: readonly Entry[]): ReturnType<NonNullable<NodeOptions<Result>['applyGate']>> {
    const count = this.#membership?.restartGuard.gate(entries) ?? entries.length;
    if (typeof count !== 'number') return count;
    return this.#program.applyGate?.(count < entries.length ? entries.slice(0, count) : entries) ?? count;
  }

  #giveUp(error: Error): void {
    if (this.#isStopping) return;
    this.#membership?.stop();
    this.#rivalMonitor?.stop();
    // `onRefused` reports the cause; a further error while stopping adds nothing.
    this.#node?.stop().catch(() => undefined);
    const report = (): void => this.#program.onRefused(error);
    const isConflict = error instanceof MembershipError && error.code === 'history_conflict';
    if (!isConflict || this.#membership === null) return report();
    // Save the marks first. The program may end the process at once, and the next start must find the conflict again.
    void within(this.#options.clock, SAVE_MARKS_MS, this.#membership.rollbackGuard.save()).then(report);
  }

  #createMembership(record: MemberRecordStore): Membership {
    const options = membershipOptions(this.#options, this.#members, () => this.peerAddress);
    const onRefused = (error: Error): void => this.#giveUp(error);
    const { traits, stateMachine } = this.#program;
    return new Membership(
      { ...options, ...traits, housekeeping: stateMachine.housekeeping, onRefused },
      record,
    );
  }

  async #createTransport(membership: Membership | null, storage: OpenStorage): Promise<Transport> {
    const { createTransport } = this.#options;
    const hooks = membership && this.#program.extendHooks(withDiskReport(membership, () => diskOf(storage)));
    if (createTransport !== undefined) return createTransport(hooks);
    const { remedies } = this.#program.traits;
    this.#certificates = await openPeerCertificates(this.#options, remedies);
    if (this.#certificates !== null) this.#program.onCertificates?.(this.#certificates);
    const transport = createPeerTransport(this.#options, hooks, membership, this.#certificates, remedies);
    this.#peerAddress = () => transport.address();
    return transport;
  }
}
