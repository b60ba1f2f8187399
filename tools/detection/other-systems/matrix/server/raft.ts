import type { DefectName } from '../defects.ts';
import type { Log } from './log.ts';
import type { Append, Body, Entry, Message, Ports, Proposal, VoteRequest } from './ports.ts';
import { hasDefect, TICK_MS, type NodeSettings } from './settings.ts';
import { isRead } from './state.ts';

const TIMEOUTS_MS = { fast: 500, slow: 10_000, never: Infinity };
const TIMEOUT_SPREAD_MS = 500;
/**
 * The chance that a replica campaigns at a tick. If two replicas campaigned at every tick, they would split the vote
 * forever.
 */
const CAMPAIGN_CHANCE = 0.5;
const MAX_BATCH = 500;

/** Receives the committed entries in order. */
export interface Applier {
  apply(entry: Entry): void;
  /** Called when applied entries were replaced, which only a defect can cause. All entries are then applied again. */
  reset(): void;
}

interface Follower {
  /** The number of entries that were sent to this follower. */
  sent: number;
  heardAt: number;
}

/**
 * Raft for three nodes, with pre-votes and a preferred leader: the primary takes over whenever its log is up to date.
 * Without failover only the primary stands for election, and the replicas copy whatever log it has.
 */
export class Raft {
  leader: string | undefined;
  readonly #settings: NodeSettings;
  readonly #ports: Ports;
  readonly #log: Log;
  readonly #applier: Applier;
  readonly #followers = new Map<string, Follower>();
  #awaits: 'pre-vote' | 'vote' | undefined;
  #commit = 0;
  #heardAt: number;
  #isReadOnly: boolean;

  constructor(settings: NodeSettings, ports: Ports, log: Log, applier: Applier) {
    this.#settings = settings;
    this.#ports = ports;
    this.#log = log;
    this.#applier = applier;
    this.#heardAt = ports.now();
    this.#isReadOnly = this.#has('stays-read-only') && log.length > 0;
    ports.every(TICK_MS, () => this.#tick());
  }

  get isLeader(): boolean {
    return this.leader === this.#settings.id;
  }

  /** The caller is not notified if the proposal is lost. */
  propose(proposal: Proposal): void {
    const isRefused = this.#isReadOnly && !isRead(proposal.command);
    const command = isRefused ? { f: 'refuse', value: 'the primary is read-only' } : proposal.command;
    if (this.isLeader) this.#append({ term: this.#log.term, proposal: { id: proposal.id, command } });
    else if (this.leader !== undefined) this.#send(this.leader, { type: 'forward', proposal });
  }

  receive(message: Message): void {
    const { from, term } = message;
    if (term > this.#log.term) {
      this.#log.vote(term, null);
      this.leader = this.#awaits = undefined;
    }
    if (message.type === 'forward') {
      if (this.isLeader) this.propose(message.proposal);
    } else if (term < this.#log.term) {
      // The answer tells the sender of the newer term.
      if (message.type === 'append' || message.type === 'vote')
        this.#send(from, { type: 'appended', matches: false, length: this.#log.length });
    } else if (message.type === 'vote') this.#onVote(from, message);
    else if (message.type === 'granted') this.#onGranted(message.isPreVote);
    else if (message.type === 'append') this.#onAppend(from, message);
    else if (this.isLeader) this.#onAppended(from, message.matches, message.length);
  }

  #tick(): void {
    const { id, primary, failover } = this.#settings;
    const timeoutMs = TIMEOUTS_MS[failover];
    if (this.isLeader) {
      this.#isReadOnly ||= this.#has('stays-read-only') && this.#isAlone();
      const neverStepsDown = this.#has('deposed-leader-reads') || this.#has('two-primaries');
      if (this.#isAlone(timeoutMs + TIMEOUT_SPREAD_MS) && !neverStepsDown) this.leader = undefined;
      else this.#replicate();
      return;
    }
    const silenceMs = this.#ports.now() - this.#heardAt;
    const isOverdue = silenceMs > timeoutMs + TIMEOUT_SPREAD_MS * this.#ports.random();
    if (isOverdue) this.leader = undefined;
    if (this.#has('two-primaries') && silenceMs > 2 * timeoutMs) {
      this.#log.vote(this.#log.term + 1, id);
      this.#lead();
    } else if (id === primary || (isOverdue && this.#ports.random() < CAMPAIGN_CHANCE))
      this.#campaign('pre-vote');
  }

  /** Whether the leader has not heard from any follower for `forMs`. */
  #isAlone(forMs = TIMEOUTS_MS.fast): boolean {
    return [...this.#followers.values()].every(({ heardAt }) => this.#ports.now() - heardAt > forMs);
  }

  #campaign(round: 'pre-vote' | 'vote'): void {
    const log = this.#log;
    this.#awaits = round;
    const lastTerm = this.#has('stale-node-takes-over') ? log.term : log.termAt(log.length);
    const length = this.#has('stale-node-takes-over') ? Number.MAX_SAFE_INTEGER : log.length;
    for (const peer of this.#settings.peers)
      this.#send(peer, { type: 'vote', isPreVote: round === 'pre-vote', length, lastTerm });
  }

  #onVote(from: string, { isPreVote, length, lastTerm }: VoteRequest): void {
    const { primary, failover } = this.#settings;
    const log = this.#log;
    const isUpToDate = (lastTerm - log.termAt(log.length) || length - log.length) >= 0;
    if (!isUpToDate && failover !== 'never') return;
    if (isPreVote) {
      const hasLeader = this.isLeader || this.#ports.now() - this.#heardAt < TIMEOUTS_MS[failover];
      if (hasLeader && from !== primary) return;
    } else {
      if ((log.votedFor ?? from) !== from) return;
      log.vote(log.term, from);
      this.#heardAt = this.#ports.now();
    }
    this.#send(from, { type: 'granted', isPreVote });
  }

  /** Among three nodes, one vote besides the candidate's own is a majority. */
  #onGranted(isPreVote: boolean): void {
    if (this.#awaits === 'pre-vote' && isPreVote) {
      this.#log.vote(this.#log.term + 1, this.#settings.id);
      this.leader = undefined;
      this.#campaign('vote');
    } else if (!isPreVote && this.#awaits !== undefined) this.#lead();
  }

  #lead(): void {
    const { length, term } = this.#log;
    this.leader = this.#settings.id;
    this.#awaits = undefined;
    for (const peer of this.#settings.peers)
      this.#followers.set(peer, { sent: length, heardAt: this.#ports.now() });
    // Entries of earlier terms count as committed only together with an entry of this term.
    this.#append({ term });
  }

  #append(entry: Entry): void {
    this.#log.replace(this.#log.length, [entry]);
    const commitsAlone =
      this.#has('acks-before-replication') ||
      this.#has('slow-failover-loses-acks') ||
      (this.#has('two-primaries') && this.#isAlone());
    if (commitsAlone) this.#commitUpTo(this.#log.length);
    this.#replicate();
  }

  #replicate(): void {
    for (const [peer, follower] of this.#followers) this.#sendEntries(peer, follower);
  }

  #sendEntries(peer: string, follower: Follower): void {
    const at = follower.sent;
    const entries = this.#log.entries.slice(at, at + MAX_BATCH);
    follower.sent += entries.length;
    this.#send(peer, {
      type: 'append',
      at,
      previousTerm: this.#log.termAt(at),
      entries,
      commit: this.#commit,
    });
  }

  #onAppend(from: string, { at, previousTerm, entries, commit }: Append): void {
    // With this defect, the primary never catches up as a follower, so it is elected with its stale log.
    if (this.#has('stale-node-takes-over')) return;
    const log = this.#log;
    this.leader = from;
    this.#heardAt = this.#ports.now();
    if (at > log.length || log.termAt(at) !== previousTerm) {
      let length = Math.min(at, log.length);
      if (length === at) while (length > 0 && log.termAt(length) === log.termAt(at)) length--;
      return this.#send(from, { type: 'appended', matches: false, length });
    }
    const known = entries.findIndex(({ term }, offset) => log.entries[at + offset]?.term !== term);
    if (known >= 0) this.#store(at + known, entries.slice(known), commit);
    const length = at + entries.length;
    // An append that only advances the commit index needs no answer. The next heartbeat is answered anyway.
    if (entries.length > 0 || commit <= this.#commit)
      this.#send(from, { type: 'appended', matches: true, length });
    this.#commitUpTo(Math.min(commit, length));
  }

  #store(at: number, entries: readonly Entry[], commit: number): void {
    if (at < this.#commit) {
      this.#commit = 0;
      this.#applier.reset();
    }
    // An entry that is committed before it arrives is one that this node has missed.
    const skipsMissed = (entry: Entry, offset: number): Entry =>
      at + offset < commit ? { term: entry.term } : entry;
    this.#log.replace(at, this.#has('never-converges') ? entries.map(skipsMissed) : entries);
  }

  #onAppended(from: string, matches: boolean, length: number): void {
    const follower = this.#followers.get(from) as Follower;
    follower.heardAt = this.#ports.now();
    if (!matches) {
      // Leave the resending to the next heartbeat, because all other appends in flight will be refused too.
      follower.sent = Math.min(follower.sent, length);
      return;
    }
    if (length <= this.#commit || this.#log.termAt(length) !== this.#log.term) return;
    this.#commitUpTo(length);
    this.#replicate();
  }

  #commitUpTo(length: number): void {
    while (this.#commit < length) this.#applier.apply(this.#log.entries[this.#commit++] as Entry);
  }

  #send(to: string, body: Body): void {
    this.#ports.send(to, { from: this.#settings.id, term: this.#log.term, ...body });
  }

  #has(name: DefectName): boolean {
    return hasDefect(this.#settings, name);
  }
}
