import type { RaftConfig } from './config.ts';
import { ConfigurationHistory } from './configuration-history.ts';
import { isVoter, membersOf } from './configuration.ts';
import { Durability } from './durability.ts';
import { ElectionTimer } from './election-timer.ts';
import { invariant } from './invariant.ts';
import type { Leadership } from './leadership.ts';
import { RaftLog } from './log.ts';
import { stillLost } from './lost-entries.ts';
import type { IgnoredReason } from './effect.ts';
import type { EarlyCommit } from './message.ts';
import { Outbox } from './outbox.ts';
import { Patience } from './patience.ts';
import { Requests } from './requests.ts';
import {
  logIndex,
  term,
  type Configuration,
  type Entry,
  type HardState,
  type LogIndex,
  type LogPosition,
  type LostEntries,
  type NodeId,
  type OmittedEntries,
  type SnapshotMeta,
  type Term,
} from './types.ts';

/**
 * This many bytes of entries stay in memory even if no follower needs them, for use by the next leader. A larger amount
 * would survive the garbage collector's young generation, and freeing it would then require marking the whole heap.
 */
const UNNEEDED_BYTES = 4 * 1024 * 1024;

/** What a node remembers from before its start. */
export interface Restored {
  readonly hardState: HardState;
  readonly base: LogPosition;
  /**
   * Set if entries after the base were not loaded. The omitted entries after the snapshot are committed, but no `apply`
   * effect is produced for them.
   */
  readonly omitted?: OmittedEntries;
  readonly entries: readonly Entry[];
  /** The snapshot that the state machine was restored from; the log holds its position, or begins after it. */
  readonly snapshot: SnapshotMeta | null;
  /** Set if the log was damaged and has lost entries. */
  readonly lost?: LostEntries;
  /** The entries salvaged from beyond the damage; see `StoredLog`. */
  readonly salvaged?: readonly Entry[];
  /** An entry that was known to be committed before this start; it counts only if the log holds it. */
  readonly committed?: LogPosition | undefined;
}

/** The state of a node that was never started before. */
export const BLANK: Restored = {
  hardState: { term: term(0), votedFor: null },
  base: { index: logIndex(0), term: term(0) },
  entries: [],
  snapshot: null,
};

/** The votes received so far, including the node's own vote. */
export type Votes = Map<NodeId, boolean>;

export interface PreCandidacy {
  readonly role: 'pre-candidate';
  readonly votes: Votes;
  /** Whether this attempt would yield to a rival, has yielded, or continues regardless. See `meetRival`. */
  rivalry: 'open' | 'yielded' | 'insists';
}

/** A node's role, with the state that it has only in that role. */
export type RoleState =
  | { readonly role: 'follower' }
  | PreCandidacy
  /**
   * `ownVote` is the number of the write that stores the node's vote for itself. That vote counts once the write is
   * durable.
   */
  | { readonly role: 'candidate'; readonly votes: Votes; readonly ownVote: number }
  | Leadership;

/** A node's complete protocol state: the state in Raft's figure 2, and the effects of the current step. */
export class RaftState {
  readonly config: RaftConfig;
  readonly log: RaftLog;
  readonly durability: Durability;
  readonly timer: ElectionTimer;
  readonly patience: Patience;
  readonly out: Outbox;
  readonly requests: Requests;
  hardState: HardState;
  snapshot: SnapshotMeta | null;
  commit: LogIndex;
  current: RoleState = { role: 'follower' };
  /** The leader of the current term, where known. */
  leader: NodeId | null = null;
  /** The time of the newest tick, in milliseconds, if the tick had one. */
  nowMs = Number.NaN;
  /**
   * Whether too many entries are waiting to be applied, according to the current step's input. No commands are accepted
   * then.
   */
  overloaded = false;
  /** Whether this node's clients wait for every commit, according to the current step's input. */
  awaitsCommits = false;
  /** The furthest early commit that a leader has announced to this node. It counts only during that leader's term. */
  earlyCommit: EarlyCommit | null = null;
  /** The number of ticks since the node last heard from a leader; Infinity if the leader is known to be gone. */
  #ticksSinceLeader: number;
  readonly #configurations: ConfigurationHistory;
  #peers: readonly NodeId[] = [];
  #announcedTerm: Term;
  #lost: LostEntries | null;
  #salvaged: readonly Entry[];
  readonly #committedBeforeStart: LogIndex;

  constructor(config: RaftConfig, restored: Restored) {
    const { snapshot, entries, committed } = restored;
    this.config = config;
    this.log = new RaftLog(restored.base, entries, restored.omitted);
    this.hardState = restored.hardState;
    this.#announcedTerm = restored.hardState.term;
    this.snapshot = snapshot;
    this.#lost = stillLost(restored.lost ?? null, this.log.last);
    this.#salvaged = restored.salvaged ?? [];
    const applied = snapshot?.index ?? logIndex(0);
    this.#committedBeforeStart = committed && this.log.contains(committed) ? committed.index : applied;
    this.commit = logIndex(Math.max(applied, this.log.lastOutOfMemory));
    invariant(
      this.commit <= Math.max(applied, this.#committedBeforeStart),
      `entries up to ${this.commit} were not loaded, the snapshot is at ${applied}`,
    );
    invariant(
      this.log.base.index <= applied,
      `the log begins after ${this.log.base.index}, beyond the snapshot at ${applied}`,
    );
    invariant(
      snapshot === null || this.log.contains(snapshot),
      `the log does not hold the snapshot's position ${applied}`,
    );
    invariant(
      this.log.last.term <= this.hardState.term,
      `the log reaches term ${this.log.last.term}, the hard state only ${this.hardState.term}`,
    );
    this.#configurations = new ConfigurationHistory(snapshot?.configuration ?? config.bootstrap, applied, [
      ...(restored.omitted?.configurations ?? []),
      ...entries,
    ]);
    this.#noteMembers();
    // A leader's lease may depend on this node not voting, and a restarted node does not remember whether it made that
    // promise. So with leases, it acts as if it had just heard from a leader (thesis §6.4.1).
    this.#ticksSinceLeader = config.leaseMs === null ? Number.POSITIVE_INFINITY : 0;
    this.durability = new Durability(this.log.last.index);
    this.timer = new ElectionTimer(config.seed);
    this.patience = new Patience(config);
    this.out = new Outbox(this.durability, this.log);
    this.requests = new Requests(config.seed);
  }

  get id(): NodeId {
    return this.config.id;
  }

  get term(): Term {
    return this.hardState.term;
  }

  /**
   * The last entry that this node knows to be committed, and therefore never removes. After a start it can be beyond
   * `commit`, until the input `replay`.
   */
  get knownCommit(): LogIndex {
    return this.commit > this.#committedBeforeStart ? this.commit : this.#committedBeforeStart;
  }

  /** Until an entry of its own term commits, a leader may not know all that its predecessors committed. */
  get knowsCommit(): boolean {
    return this.log.termAt(this.commit) === this.term;
  }

  /** The configuration in effect. */
  get configuration(): Configuration {
    return this.#configurations.current;
  }

  /** The log index of the configuration in effect. */
  get configurationIndex(): LogIndex {
    return this.#configurations.index;
  }

  /** The configuration that was in effect when the log ended at `index`, which is not before the newest snapshot. */
  configurationAt(index: LogIndex): Configuration {
    return this.#configurations.at(index);
  }

  /** All members but this node. */
  get peers(): readonly NodeId[] {
    return this.#peers;
  }

  /** The entries that this node lost to damage and still lacks; null if there are none. */
  get lost(): LostEntries | null {
    return this.#lost;
  }

  /** The entries salvaged from beyond the damage; empty once nothing is missing. */
  get salvaged(): readonly Entry[] {
    return this.#salvaged;
  }

  /**
   * Whether this node still has every entry that it may have acknowledged. A node that lost entries up to some term
   * must let the other nodes elect a leader of a later term. That leader holds everything that was committed with this
   * node's help (leader completeness, Raft §5.4.3). So does any node that holds the first entry of that leader's term
   * (log matching, §5.3).
   */
  get #isWhole(): boolean {
    return this.#lost === null;
  }

  /**
   * Whether a node that lost entries may vote for a candidate with this log. The node votes as if it still had the
   * entries, which is possible only if it knows how far they reached (the election restriction, Raft §5.4.1).
   */
  maySupport(candidate: LogPosition): boolean {
    if (this.#lost === null) return true;
    const { last } = this.#lost;
    if (last === null) return false;
    return candidate.term > last.term || (candidate.term === last.term && candidate.index >= last.index);
  }

  /**
   * Whether this node may campaign. A voter may, and so may a node whose removal is perhaps not committed yet, because
   * it may be the only node that holds the entry of that configuration (thesis §4.2.2).
   */
  get mayCampaign(): boolean {
    if (!this.#isWhole) return false;
    if (isVoter(this.configuration, this.id)) return true;
    const { previous } = this.#configurations;
    return this.configurationIndex > this.commit && previous !== null && isVoter(previous, this.id);
  }

  /** Appends entries to the log, and starts writing them to disk. */
  appendToLog(entries: readonly Entry[]): void {
    this.log.append(entries);
    this.#regain();
    this.out.persistEntries(entries);
    if (this.#configurations.append(entries)) this.#announceConfiguration();
  }

  /** Removes the entries from `from` on, which conflict with the leader's log. */
  truncateLog(from: LogIndex): void {
    invariant(from > this.knownCommit, `entry ${from} is committed, it cannot be removed`);
    const through = this.log.last.index;
    this.log.truncateFrom(from);
    this.durability.truncated(from);
    this.out.push({ type: 'truncated', term: this.term, from, through });
    if (this.#configurations.truncateFrom(from)) this.#announceConfiguration();
  }

  /** Replaces the log with a snapshot. */
  resetLog(meta: SnapshotMeta): void {
    this.log.reset(meta);
    this.#regain();
    this.snapshot = meta;
    this.commit = meta.index;
    this.durability.reset();
    this.#configurations.reset(meta.configuration, meta.index);
    this.#announceConfiguration();
  }

  /**
   * Keeps the log's memory within its budget. Entries that are committed and durable may be evicted, because they have
   * been handed over to be applied, and can be read again from the store.
   */
  relieveLog(): void {
    const through = Math.min(this.commit, this.durability.index);
    this.log.relieve(logIndex(through), this.config.maxLogMemoryBytes);
    if (this.log.bytes <= UNNEEDED_BYTES) return;
    let unneeded = through;
    if (this.current.role === 'leader')
      for (const { match } of this.current.progress.values()) unneeded = Math.min(unneeded, match);
    this.log.relieve(logIndex(unneeded), UNNEEDED_BYTES);
  }

  /** Forgets configurations that only entries before the newest snapshot needed. */
  pruneConfigurations(): void {
    this.#configurations.prune(this.snapshot?.index ?? logIndex(0));
  }

  #announceConfiguration(): void {
    this.#noteMembers();
    this.out.push({
      type: 'configuration',
      index: this.configurationIndex,
      configuration: this.configuration,
    });
  }

  #regain(): void {
    this.#lost = stillLost(this.#lost, this.log.last);
    if (this.#lost === null) this.#salvaged = [];
  }

  #noteMembers(): void {
    this.#peers = membersOf(this.configuration).filter((member) => member !== this.id);
  }

  ignore(from: NodeId, reason: IgnoredReason): void {
    this.out.push({ type: 'ignored', from, reason });
  }

  setHardState(hardState: HardState): void {
    invariant(hardState.term >= this.term, `the term cannot fall from ${this.term} to ${hardState.term}`);
    if (hardState.term > this.term) this.patience.enteredTerm();
    this.hardState = hardState;
    this.out.persistHardState(hardState);
  }

  setRole(next: RoleState, leader: NodeId | null): void {
    const asked = this.leader !== leader || this.#announcedTerm !== this.term;
    const changed = asked || this.current.role !== next.role;
    this.current = next;
    this.leader = leader;
    this.#announcedTerm = this.term;
    if (asked) this.#abandonRequests();
    if (changed) this.out.push({ type: 'role', role: next.role, term: this.term, leader });
  }

  /**
   * Fails the forwarded requests, because the node that received them is no longer known to be the leader of this term.
   */
  #abandonRequests(): void {
    const { hadReads, proposals } = this.requests.clear();
    if (hadReads) this.out.push({ type: 'reads-refused', id: Number.MAX_SAFE_INTEGER, leader: this.leader });
    for (const id of proposals) this.out.push({ type: 'forward-ended', id, outcome: { type: 'unknown' } });
  }

  /** Whether a leader was heard from so recently that no other node should be elected now (thesis §4.2.3 and §9.6). */
  get hasLiveLeader(): boolean {
    return this.current.role === 'leader' || this.#ticksSinceLeader < this.patience.silenceTicks;
  }

  /** Whether this node's randomized election timeout has expired. */
  get isTimeToCampaign(): boolean {
    return this.timer.isOver(this.patience.campaignTicks);
  }

  /**
   * The fraction of the election timeout that has passed. It is 0 just after hearing from the leader, and 1 when the
   * node stands for election. On a leader it is always 0.
   */
  get impatience(): number {
    return this.current.role === 'leader' ? 0 : this.timer.passed(this.patience.campaignTicks);
  }

  heardLeader(): void {
    this.#ticksSinceLeader = 0;
    this.patience.foundLeader();
  }

  /** Records that messages to `peer` are being lost. */
  lostPeer(peer: NodeId): void {
    if (peer === this.leader) this.patience.lostLeader();
  }

  forgetLeader(): void {
    this.#ticksSinceLeader = Number.POSITIVE_INFINITY;
  }

  /** Lets a tick pass for a node that does not lead. */
  tickSilence(): void {
    this.#ticksSinceLeader++;
    this.timer.elapsed++;
  }

  /** The entries after the commit index. */
  get uncommitted(): readonly Entry[] {
    return this.log.slice(this.commit + 1, this.log.last.index, Number.POSITIVE_INFINITY);
  }

  /** Commits everything up to `index` and hands it over to be applied. */
  commitTo(index: number): readonly Entry[] {
    if (index <= this.commit) return [];
    invariant(index <= this.log.last.index, `cannot commit ${index}, the log ends at ${this.log.last.index}`);
    const entries = this.log.slice(this.commit + 1, index, Number.POSITIVE_INFINITY);
    this.commit = logIndex(index);
    this.out.push({ type: 'apply', entries });
    return entries;
  }
}
