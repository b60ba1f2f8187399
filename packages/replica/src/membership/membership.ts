// Raft is safe only if every voter remembers its votes and its log. Operators break that assumption: they wipe disks,
// copy data directories, revert virtual machines and restore one backup on several nodes. A node that votes with such a
// disk can help to elect a leader that lacks acknowledged writes, and a node that starts afresh can form a second
// cluster. This folder decides which cluster a node belongs to, and stops the node when its data cannot be trusted.
//
// A guard is a check that stops a node whose data cannot be trusted. A voter is a member that counts towards the
// majority, and a learner is a member that only receives the log. A node has a name, which the operator chooses, and a
// member id, which Raft uses. The founders are the nodes that formed the cluster, and the cluster's identity is a
// random id that they agreed on. An incarnation is one start of a node, with a random id of its own. Commit marks say
// which committed entries each voter is known to have stored. The member record, a file beside the log, keeps these ids
// and marks, and the last incarnation seen of each peer.
//
// The guards maintain six invariants:
// - A cluster is formed only after every founder has been seen without data.
// - A cluster does not grow while a node could form it again alone, because its flags name no peer (lone-flags.ts).
// - A member never stops for a cluster that a wiped peer has formed (precedence.ts).
// - A node that has lost its directory never votes under its old member id. It joins again as a new member.
// - Nodes of clusters with different identities exchange no Raft messages.
// - A node stops as soon as it meets a peer that remembers an incarnation or a committed entry that its disk has lost.
//
// A node cannot see on its own disk that the disk was rolled back. The evidence is on its peers, and they may be down
// when it starts. That is why several guards look for a rollback, at different times. A rollback goes unnoticed if the
// node meets no peer with evidence; docs/operating/members.md#detecting-stale-copies lists these cases.
//
// Read this file first: it connects the parts, and answers the requests of peer-requests.ts. Then read member-record.ts
// and member-id.ts, and follow the life of a node.
//
// A node starts with data:
// - load-identity.ts refuses a directory whose own record rules out a start, because the member was removed or the
//   command `recover` was interrupted. It also refuses a `--cluster` list that names new nodes. legacy-data.ts adopts
//   a directory that has a log but no member record.
// - stale-data-check.ts asks the reachable peers before Raft runs. It refuses an old copy of the directory, a copy of a
//   member that is still running, and a `--join` address in a cluster that takes precedence.
//
// A node starts without data:
// - bootstrap.ts waits for all founders and forms a cluster, or asks an existing cluster for admission. A node that is
//   configured to run alone waits briefly before it forms its cluster, in case it is a wiped member whose former peers
//   are still calling it.
// - member-changes.ts runs on the leader. It admits the node as a learner with a new id, and removes the former member
//   of that name when the learner is promoted. It also carries out the changes that operators ask for, and refuses a
//   removal that would leave no working majority.
//
// Raft runs:
// - judge-peer.ts checks the other side of every handshake, and so covers the peers that were unreachable at the start.
//   It rejects a node of another cluster, and a release that is too old. It also rejects a peer that has forgotten the
//   incarnation in which this node last saw it (incarnation-history.ts), or that has lost entries which it acknowledged
//   to this leader (acknowledged.ts).
// - rollback-guard.ts stores and exchanges the commit marks (commit-marks.ts). They expose a rollback within one
//   incarnation, such as a reverted snapshot of a running virtual machine, even after every node has restarted. If the
//   other nodes have lost committed entries and written new ones in their place, the guard stops the healthy node too,
//   so that the last copy of those writes is not overwritten.
// - split-brain-guard.ts lets the leader call the address of each unresponsive member. If a wiped node has formed a
//   cluster of its own there, that node stops. If it is still waiting, it learns where its cluster is.
// - rival-monitor.ts watches the listed nodes that are not members. It finds the separate clusters that result from
//   restoring one backup on every node.
// - restart-guard.ts protects reads. It tells when a restarted member has applied all that it had applied before, so
//   that reads without a leader never go back in time.
// - member-reconciler.ts requests the promotion of a learner that has caught up, keeps the members' addresses current,
//   and stops a node that was removed, even if it was down at the time. unstarted-member-monitor.ts admits a node that
//   was added before it was started.
//
// The folder orchestration/ is for Kubernetes, where no operator steps in. departure.ts delays a stop that would cost
// the majority, scale-down-monitor.ts removes dead members that were scaled away, and rejoin-monitor.ts with
// judge-data.ts decides when a pod may set its data aside and join again.

import type { Configuration, LogPosition, LogStore, NodeId, PeerFacts, RaftNode } from '@seaworthy/core';

import { pause } from '../util/pause.ts';
import { acknowledgedBy, committedOn, formatLogState, type LogState } from './acknowledged.ts';
import { Bootstrap } from './bootstrap.ts';
import { markOf, parseMarks, type CommitMarks } from './commit-marks.ts';
import { discover } from './discover.ts';
import { MembershipError, refusalCode } from './errors.ts';
import { formatIncarnations } from './incarnation-history.ts';
import { judgePeer } from './judge-peer.ts';
import { acceptList, loadIdentity } from './load-identity.ts';
import { MemberChanges } from './member-changes.ts';
import { isNamed } from './member-id.ts';
import { MemberReconciler, membersOf } from './member-reconciler.ts';
import type { MemberRecordStore } from './member-record-store.ts';
import type { MemberIdentity } from './member-record.ts';
import { allPeerAddresses, PeerAddresses } from './peer-addresses.ts';
import { endOfLog, peerInfoOf } from './peer-info.ts';
import {
  encodeRefusal,
  parsePeerRequest,
  unlessRefused,
  type Change,
  type PeerRecord,
  type PeerRequest,
  type PeerInfo,
} from './peer-requests.ts';
import {
  factsFrom,
  isConnected,
  type MemberFacts,
  type PeerRejection,
  type PeerHooks,
  type PeerNetwork,
} from './peers.ts';
import { RestartGuard } from './restart-guard.ts';
import { RollbackGuard } from './rollback-guard.ts';
import { SplitBrainGuard, checkClaim } from './split-brain-guard.ts';
import { outdated } from './stale-data-check.ts';
import type { StoredState } from './stored-state.ts';
import type { MembershipOptions } from './types.ts';
import { UnstartedMemberMonitor } from './unstarted-member-monitor.ts';

/**
 * This node's cluster membership: loads or bootstraps its identity, checks peers in the transport's
 * handshake, answers peer requests, and owns the background tasks that maintain the membership.
 */
export class Membership implements PeerHooks {
  readonly #options: MembershipOptions;
  readonly #record: MemberRecordStore;
  readonly rollbackGuard: RollbackGuard;
  readonly restartGuard: RestartGuard;
  #network: PeerNetwork | null = null;
  #bootstrap: Bootstrap | null = null;
  #node: RaftNode<unknown> | null = null;
  #changes: MemberChanges | null = null;
  #reconciler: MemberReconciler | null = null;
  #splitBrainGuard: SplitBrainGuard | null = null;
  #unstartedMembers: UnstartedMemberMonitor | null = null;
  /** Whether the node has found out if it has a stored identity. */
  #isDecided = false;
  /** The log state at startup. */
  #logState: LogState | undefined;
  readonly #peerAddresses: PeerAddresses;
  /** Nodes that dialled this node as a member of their cluster, although this node is configured to run alone. */
  readonly #unknownPeers = new Set<string>();
  #explanation: string | null = null;
  /** Whether the node was told to stop. Peers see this in the node's answer to `who`. */
  isStopping = false;
  /**
   * Whether the node is serving clients, as far as its program knows. A peer that is about to stop relies on this node
   * only if this returns true.
   */
  isServing = (): boolean => true;
  /** Lets the program hold back its requests during a transfer of leadership that an operator has asked for. */
  aroundTransfer = (transfer: () => Promise<boolean>): Promise<boolean> => transfer();

  constructor(options: MembershipOptions, record: MemberRecordStore) {
    this.#options = options;
    this.#record = record;
    this.#peerAddresses = new PeerAddresses({ ...options, record });
    this.rollbackGuard = new RollbackGuard({
      ...options,
      record,
      endOfLog: () => this.#endOfLog(),
      send: (member, marks) => this.#sendMarks(member, marks),
      onPeriod: () => this.restartGuard.update(options.servesLocalReads === true),
      isSettled: () => this.restartGuard.isSettled,
    });
    const hasRead = (): boolean => this.#reconciler?.hasRead === true;
    this.restartGuard = new RestartGuard({ ...options, record, hasRead });
  }

  /** The node's id, once it belongs to a cluster. */
  get id(): NodeId | null {
    return this.#record.memberIdentity?.id ?? null;
  }

  get memberIdentity(): MemberIdentity | null {
    return this.#record.memberIdentity;
  }

  /** The peer addresses from the member record and the options, except this node's own. */
  get otherAddresses(): readonly string[] {
    return allPeerAddresses(this.#options, Object.values(this.memberIdentity?.addresses ?? {}));
  }

  /** What the node is waiting for, according to the bootstrap or to {@link explain}. Null if that is unknown. */
  get waitsFor(): string | null {
    return this.#explanation ?? (this.#node === null ? (this.#bootstrap?.waitsFor ?? null) : null);
  }

  /** Reports why a node with data has no leader; null once it has one. */
  explain(what: string | null): void {
    if (what !== null && what !== this.#explanation) this.#options.onWaiting(what);
    this.#explanation = what;
  }

  get isCaughtUp(): boolean {
    return this.#reconciler?.isCaughtUp === true;
  }

  /** The facts that this node sends in every peer handshake. */
  readonly facts = (): PeerFacts => {
    const { clientUrl, address } = this.#options;
    const { memberIdentity, starts } = this.#record;
    const logState = this.#logState;
    return {
      clientUrl: clientUrl(),
      peerAddress: address(),
      level: String(this.#options.newestLevel),
      ...(memberIdentity === null
        ? {}
        : { identity: memberIdentity.identity, marks: JSON.stringify(this.rollbackGuard.marks) }),
      ...(starts.count === 0 ? {} : { starts: formatIncarnations(starts) }),
      ...(logState && { reached: String(logState.lastIndex), standing: formatLogState(logState) }),
    };
  };

  /**
   * Rejects a peer that must not take part in the cluster. Also rejects a peer whose commit marks show that this node
   * must stop.
   */
  readonly judge = (peer: NodeId, facts: PeerFacts): PeerRejection | null => {
    const { identity, marks } = factsFrom(facts);
    const own = { record: this.#record, level: this.#options.level(), inspect: () => this.#node?.inspect() };
    return judgePeer(peer, facts, own) ?? this.#judgeSelf(peer, identity, parseMarks(marks));
  };

  /**
   * Stops this node if a member's commit marks show that this node has lost committed entries, or that it has committed
   * entries which the other members have lost.
   */
  #judgeSelf(peer: NodeId, identity: string | undefined, marks: CommitMarks | null): PeerRejection | null {
    if (marks === null || identity !== this.#record.memberIdentity?.identity) return null;
    const error = this.rollbackGuard.check(peer, marks);
    if (error === null) return null;
    const { clock, name, onRefused } = this.#options;
    // Deferred, because the refusal closes the transport, which is in the middle of a handshake.
    clock.defer(() => onRefused(error));
    // The code is not `outdated`, because that would make the peer stop too.
    return { code: 'wrong_cluster', message: `${name} stops, because a disk was rolled back; see its log` };
  }

  /** Called when a peer has rejected this node. */
  readonly onObjection = (peer: NodeId, { code }: PeerRejection): void => {
    if (code !== 'outdated') return;
    this.#options.onRefused(outdated(peer, this.#options.remedies));
  };

  readonly answer = async (received: unknown): Promise<unknown> => {
    try {
      return await this.#answer(parsePeerRequest(received));
    } catch (error) {
      if (error instanceof MembershipError) return encodeRefusal(refusalCode(error), error.message);
      throw error;
    }
  };

  /** Records a handshake from a node that is not a known peer. */
  onUnknownPeer(peer: string): void {
    this.#unknownPeers.add(peer);
  }

  /**
   * The identity stored in the data directory; null if there is none yet. Rejects with a {@link
   * MembershipError}.
   */
  async loadIdentity(stored: StoredState, log?: Pick<LogStore, 'read'>): Promise<MemberIdentity | null> {
    this.#logState = stored.logState;
    await this.restartGuard.load(stored.logState, log);
    const options = {
      ...this.#options,
      record: this.#record,
      send: this.#sendCheck.bind(this),
      endOfLog: this.#endOfLog(),
      detectPeers: () => this.#detectPeers(),
    };
    const memberIdentity = await loadIdentity(options, stored);
    this.#isDecided = true;
    if (memberIdentity !== null) await acceptList(options, memberIdentity, stored);
    return this.#record.memberIdentity;
  }

  #endOfLog(): LogPosition | undefined {
    return this.#options.isDurable ? endOfLog(this.#node?.inspect(), this.#logState) : undefined;
  }

  /** Runs the bootstrap until the node has an identity; null if it was stopped. */
  async bootstrap(): Promise<MemberIdentity | null> {
    const { mode, address, listening, onWaiting } = this.#options;
    if (mode.kind === 'listed' && mode.members.size < 2) await this.#detectPeers();
    const port = listening?.().port;
    if (port !== undefined && !address().endsWith(`:${port}`))
      onWaiting(
        `it advertises ${address()} to the other nodes, but listens on port ${port}; make sure that the address is forwarded to this port`,
      );
    this.#bootstrap = new Bootstrap({
      ...this.#options,
      directoryId: this.#record.directoryId,
      send: (where, request, timeoutMs) => this.#send(where, request, timeoutMs),
    });
    const memberIdentity = await this.#bootstrap.run();
    if (memberIdentity !== null) await this.#record.saveIdentity(memberIdentity);
    return memberIdentity;
  }

  /**
   * Waits briefly, and fails if another cluster turns out to count this node as a member. Members dial a missing peer
   * at least once a second, so such a cluster would call during the wait.
   */
  async #detectPeers(): Promise<void> {
    const { clock, peerDetectionMs, clusterId } = this.#options;
    if (peerDetectionMs === 0) return;
    await pause(clock, peerDetectionMs);
    if (this.#unknownPeers.size === 0) return;
    const others = [...this.#unknownPeers].join(', ');
    throw new MembershipError(
      'contradiction',
      `this node was started without other members, but ${others} of cluster ${JSON.stringify(clusterId)} have it as a member. ` +
        this.#options.remedies.rejoin,
    );
  }

  /** Enables peer requests. */
  attachNetwork(network: PeerNetwork): void {
    this.#network = network;
    this.#peerAddresses.attach(network);
  }

  /** Makes this incarnation durable; call before the node takes part in Raft. */
  async start(): Promise<void> {
    await this.#record.start(this.#options.random);
    this.#peerAddresses.giveAll();
  }

  /** Rewrites the member record after damage was found on the disk. */
  renewRecord(): void {
    this.#record.renew().catch(() => undefined);
  }

  /** Called when the configuration has changed or is reported again. */
  onConfiguration(configuration: Configuration): void {
    this.#peerAddresses.follow(configuration, () => this.#node?.status().configuration ?? configuration);
  }

  /** Starts the background tasks, now that Raft runs. */
  attachNode(node: RaftNode<unknown>): void {
    const { clock, random, timeouts, clusterId, address, listed, onRemoved, onWaiting } = this.#options;
    const network = this.#network;
    if (network === null) throw new Error('attachNetwork() must be called before attachNode()');
    this.#node = node;
    this.rollbackGuard.start(node);
    this.restartGuard.start(node);
    this.onConfiguration(node.status().configuration);
    const factsOf = (member: NodeId): Partial<MemberFacts> =>
      factsFrom(member === node.id ? this.facts() : network.peerFacts(member));
    const changes = new MemberChanges({
      clusterId,
      name: this.#options.name,
      mode: this.#options.mode,
      remedies: this.#options.remedies,
      node,
      memberIdentity: () => this.#record.memberIdentity as MemberIdentity,
      timeouts,
      clock,
      random,
      send: (where, request, timeoutMs) => this.#send(where, request, timeoutMs),
      addressOf: (member) => (member === node.id ? address() : network.addressOf(member)),
      factsOf,
      whyTooSmall: this.#options.whyTooSmall,
      aroundTransfer: (transfer) => this.aroundTransfer(transfer),
    });
    this.#changes = changes;
    this.#reconciler = new MemberReconciler({
      node,
      record: this.#record,
      network,
      clock,
      address,
      listed,
      discover: () => discover(this.#options),
      factsOf,
      execute: (change) => changes.execute(change),
      onProgress: onWaiting,
      onRemoved,
    });
    const shared = {
      node,
      identity: () => this.#record.memberIdentity?.identity ?? '',
      clock,
      send: (where: string, request: PeerRequest) => this.#send(where, request),
    };
    this.#splitBrainGuard = new SplitBrainGuard({
      ...shared,
      address,
      addressOf: (member) => network.addressOf(member),
    });
    this.#unstartedMembers = new UnstartedMemberMonitor({
      ...shared,
      execute: (change) => changes.execute(change),
    });
  }

  /** Executes a membership change, here or on the leader. Rejects with a {@link MembershipError}. */
  async change(change: Change): Promise<unknown> {
    if (this.#changes === null)
      throw new MembershipError('no_leader', 'this node does not belong to a cluster yet');
    return await this.#changes.execute(change);
  }

  /** Fetches another member's node report. */
  async requestReport(member: NodeId, since: number): Promise<unknown> {
    const network = this.#network;
    const address = network?.addressOf(member) ?? null;
    if (network === null || address === null) throw new Error(`the address of ${member} is unknown`);
    const timeoutMs = isConnected(network, member) ? undefined : DISCONNECTED_REPORT_MS;
    const identity = this.#record.memberIdentity?.identity;
    return unlessRefused(await this.#send(address, { ask: 'look', identity, since }, timeoutMs));
  }

  stop(): void {
    for (const task of [this.#bootstrap, this.#reconciler, this.#splitBrainGuard, this.#unstartedMembers])
      task?.stop();
    this.#peerAddresses.stop();
    this.rollbackGuard.stop();
  }

  async #sendMarks(member: NodeId, marks: CommitMarks): Promise<void> {
    const { memberIdentity } = this.#record;
    const address = this.#network?.addressOf(member) ?? null;
    // A member that has no identity yet sends no marks in its handshake, and has no use for them.
    const takesMarks = factsFrom(this.#network?.peerFacts(member)).marks !== undefined;
    if (memberIdentity === null || address === null || !takesMarks) return;
    const { id: by, identity } = memberIdentity;
    const request: PeerRequest = { ask: 'marks', by, identity, marks };
    // A notice needs no retry: it is lost only if its connection breaks, and the next handshake carries the marks.
    if (this.#network?.notify?.(member, request) !== true) await this.#send(address, request);
  }

  async #send(
    address: string,
    request: PeerRequest,
    timeoutMs = this.#options.timeouts.requestMs,
  ): Promise<unknown> {
    if (this.#network === null) throw new Error('the transport of this node does not support peer requests');
    return await this.#network.ask(address, request, timeoutMs);
  }

  /**
   * Sends a request for one of the checks before a start. A timeout is reported to the operator, because it means that
   * the check is skipped.
   */
  async #sendCheck(address: string, request: PeerRequest): Promise<unknown> {
    try {
      return await this.#send(address, request);
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'timeout')
        this.#options.onWaiting(`cannot check its data against ${address}: ${error.message}`);
      throw error;
    }
  }

  /**
   * Refuses a request from another cluster. This node may have taken over the address of the member that the request
   * was meant for.
   */
  #assertSameCluster({ identity }: { readonly identity?: string | undefined }): void {
    const own = this.#record.memberIdentity?.identity;
    if (identity !== undefined && own !== undefined && identity !== own)
      throw new MembershipError('no_leader', `${this.#options.name} belongs to a different cluster`);
  }

  async #answer(request: PeerRequest): Promise<unknown> {
    switch (request.ask) {
      case 'who':
        // A node that is still reading its data must not be mistaken for an empty one.
        if (!this.#isDecided)
          throw new MembershipError('no_leader', `${this.#options.name} is still reading its data`);
        return this.peerInfo();
      case 'remember':
        return this.#peerRecord(request.id);
      case 'marks':
        this.#judgeSelf(request.by, request.identity, request.marks);
        return null;
      case 'claim':
        return this.#onClaim(request);
      case 'change':
        this.#assertSameCluster(request);
        if (this.#changes === null)
          throw new MembershipError('no_leader', `${this.#options.name} does not belong to a cluster yet`);
        return await this.#changes.execute(request.change, request.relayed);
      case 'look':
        this.#assertSameCluster(request);
        return this.#options.report(request.since);
      case 'join':
        return await this.#accept(request);
    }
  }

  /** Accepts an invitation, and answers once this node has been admitted. */
  async #accept({ addresses, role, replaces }: Extract<PeerRequest, { ask: 'join' }>): Promise<unknown> {
    const { clock, name, timeouts } = this.#options;
    if (this.#record.memberIdentity !== null || this.#bootstrap === null)
      throw new MembershipError('not_joinable', `${name} has data already`);
    this.#bootstrap.invite({ kind: 'joining', addresses, role, replaces });
    for (let waitedMs = 0; waitedMs < timeouts.invitationMs; waitedMs += INVITATION_POLL_MS) {
      if (this.id !== null) return { id: this.id };
      await pause(clock, INVITATION_POLL_MS);
    }
    throw new MembershipError('change_in_progress', `${name} has not joined yet and keeps trying`);
  }

  #onClaim(claim: Extract<PeerRequest, { ask: 'claim' }>): null {
    const configuration = this.#node?.status().configuration;
    const mistake = checkClaim(
      claim,
      this.#record.memberIdentity,
      configuration ? membersOf(configuration) : [],
      this.#options.remedies,
    );
    if (mistake !== null) this.#options.onRefused(mistake);
    if (claim.address !== undefined && isNamed(claim.id, this.#options.name))
      this.#bootstrap?.onClaim(claim.address);
    return null;
  }

  #peerRecord(id: NodeId): PeerRecord {
    const { memberIdentity } = this.#record;
    if (memberIdentity === null)
      throw new MembershipError('no_leader', `${this.#options.name} belongs to no cluster yet`);
    return {
      name: memberIdentity.id,
      identity: memberIdentity.identity,
      seen: this.#record.lastIncarnationOf(id),
      committed: committedOn(id, this.#node?.inspect()),
      acknowledged: acknowledgedBy(id, this.#node?.inspect()),
      stored: markOf(this.rollbackGuard.marks.stored, id),
      address: this.#network?.addressOf(id) ?? null,
    };
  }

  /** This node's description of itself. */
  peerInfo(): PeerInfo {
    const { memberIdentity, directoryId } = this.#record;
    return peerInfoOf({
      ...this.#options,
      directoryId,
      address: this.#options.address(),
      memberIdentity,
      node: this.#node?.inspect(),
      logState: this.#logState,
      isCaughtUp: this.isCaughtUp && this.isServing(),
      isStopping: this.isStopping,
      bootstrap: this.#bootstrap,
      peerAddresses: this.#peerAddresses,
    });
  }
}

/**
 * A short timeout for the report of a disconnected member. It is probably down, and an operator should see that soon.
 */
const DISCONNECTED_REPORT_MS = 1_000;
const INVITATION_POLL_MS = 50;
