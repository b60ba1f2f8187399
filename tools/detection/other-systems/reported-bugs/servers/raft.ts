import { setTimeout as sleep } from 'node:timers/promises';

import { Condition } from './condition.ts';
import { Journal } from './journal.ts';
import {
  fail,
  info,
  ok,
  type Answer,
  type Config,
  type Handlers,
  type Operation,
  type Status,
} from './protocol.ts';
import { RaftLog, type Snapshot } from './raft-log.ts';
import type { Append, Reply, Request } from './raft-messages.ts';
import { Peer } from './rpc.ts';

const HEARTBEAT_MS = 100;
const ELECTION_MS = 600;
const PROPOSAL_MS = 1800;
const SNAPSHOT_ENTRIES = 200;
const RETAINED_ENTRIES = 10;
const PROPOSAL_QUEUE_MS = 5;
const BATCH_ENTRIES = 10;

interface Follower {
  peer: Peer;
  match: number;
  round: number;
  contactAt: number;
}

function execute(data: Map<string, string>, { f, key, value }: Operation): Answer {
  if (f === 'cas') {
    const [expected, next] = value as [string | null, string];
    const matches = (data.get(key) ?? null) === expected;
    if (matches) data.set(key, next);
    return ok(matches);
  }
  if (f === 'delete') data.delete(key);
  else data.set(key, (f === 'append' ? (data.get(key) ?? '') : '') + String(value));
  return ok();
}

class Raft {
  private readonly id: number;
  private readonly bug: string | undefined;
  private readonly peers: Peer[];
  private readonly others: Peer[];
  private readonly log: RaftLog;
  private readonly votes: Journal<[number, number | null]>;
  private readonly changed = new Condition();
  private readonly proposals = new Map<number, { answer?: Answer }>();
  private term: number;
  private votedFor: number | null;
  private leader: number | undefined;
  private followers: Follower[] = [];
  private data: Map<string, string>;
  /** Also the commit index, because entries are applied at once. */
  private applied: number;
  /** Counts reads, so that each is confirmed by a heartbeat sent after it began. */
  private round = 0;
  private highestRoundSeen = 0;
  /** The term of the latest leader that this node knew. */
  private leaderTerm: number;
  private pendingRead: Promise<number | undefined> | undefined;
  private heardAt = performance.now();
  private deadline = 0;

  constructor(config: Config) {
    this.id = config.index;
    this.bug = config.bug;
    this.peers = config.addresses.map((address) => new Peer(address));
    this.others = this.peers.filter((_, index) => index !== this.id);
    this.log = new RaftLog(config);
    this.votes = new Journal(config.dataDir, 'votes', { skipAppendSync: this.bug === 'log-not-synced' });
    [this.term, this.votedFor] = this.votes.recovered.at(-1) ?? [0, null];
    this.leaderTerm = this.term;
    this.data = new Map(this.log.snapshot.data);
    this.applied = this.log.snapshot.index;
    this.resetDeadline();
    setInterval(() => this.tick(), 50);
  }

  handlers(): Handlers {
    return {
      status: (): Status => ({ isLeader: this.leads(), term: this.term }),
      vote: (request: Request) => this.vote(request),
      append: (request: Append) => this.append(request),
      readIndex: () => this.readIndex(),
      propose: (operation: Operation) => this.propose(operation),
      invoke: (operation: Operation) =>
        operation.f === 'get' ? this.read(operation) : this.write(operation),
    };
  }

  private leads(term = this.term): boolean {
    return this.leader === this.id && this.term === term;
  }

  private hasMajority(agrees: (follower: Follower) => boolean): boolean {
    return this.followers.filter(agrees).length + 1 > this.peers.length / 2;
  }

  private now(): number {
    return this.bug === 'leader-lease-on-wall-clock' ? Date.now() : performance.now();
  }

  private resetDeadline(): void {
    this.deadline = performance.now() + ELECTION_MS * (1 + Math.random());
  }

  private observe(term: number): void {
    if (term <= this.term) return;
    this.term = term;
    this.votedFor = null;
    this.leader = undefined;
    this.votes.append([[term, null]]);
    this.changed.notify();
  }

  private tick(): void {
    if (performance.now() < this.deadline) return;
    this.resetDeadline();
    if (!this.leads()) this.campaign();
    else if (!this.hasMajority(({ contactAt }) => this.now() - contactAt < ELECTION_MS * 1.5))
      this.leader = undefined;
    this.changed.notify();
  }

  private campaign(): void {
    const term = ++this.term;
    this.votedFor = this.id;
    this.leader = undefined;
    if (this.bug !== 'candidacy-not-persisted') this.votes.append([[term, this.id]]);
    const request: Request = {
      term,
      from: this.id,
      logIndex: this.log.lastIndex,
      logTerm: this.log.lastTerm,
    };
    let missing = Math.floor(this.peers.length / 2);
    for (const peer of this.others)
      void peer.call<Reply>('vote', request).then((reply) => {
        this.observe(reply?.term ?? 0);
        const isOpen =
          this.bug === 'late-vote-counted'
            ? this.votedFor === this.id && this.leader === undefined
            : this.term === term;
        if (reply?.success && isOpen && --missing === 0) this.lead();
      });
  }

  private vote({ term, from, logIndex, logTerm }: Request): Reply {
    // A node that has lost only its own link must not depose a working leader.
    if (this.leads() || performance.now() - this.heardAt < ELECTION_MS) return this.reply(false);
    this.observe(term);
    const { lastIndex } = this.log;
    const lastTerm =
      this.bug === 'empty-log-has-term-zero' ? (this.log.at(lastIndex)?.term ?? 0) : this.log.lastTerm;
    const isCurrent =
      logTerm === lastTerm || this.bug === 'vote-ignores-log-term'
        ? logIndex >= lastIndex
        : logTerm > lastTerm;
    const mayVote =
      this.bug === 'second-vote-in-term' ? this.votedFor !== this.id : (this.votedFor ?? from) === from;
    if (term < this.term || !isCurrent || !mayVote) return this.reply(false);
    this.votedFor = from;
    this.votes.append([[term, from]]);
    this.resetDeadline();
    return this.reply(true);
  }

  private reply(success: boolean, index = 0): Reply {
    return { term: this.term, success, index };
  }

  private lead(): void {
    const { lastIndex } = this.log;
    this.leader = this.id;
    this.leaderTerm = this.term;
    this.followers = this.others.map((peer) => ({ peer, match: 0, round: 0, contactAt: -Infinity }));
    if (this.bug !== 'no-entry-at-start-of-term')
      this.log.append([{ index: lastIndex + 1, term: this.term }]);
    this.resetDeadline();
    for (const follower of this.followers) void this.replicate(follower, this.term, lastIndex);
    this.changed.notify();
  }

  private async replicate(follower: Follower, term: number, start: number): Promise<void> {
    const { log } = this;
    let previous = start;
    // Entries would be wasted on a follower whose position is unknown.
    let probing = true;
    while (this.leads(term)) {
      const { round, applied: commit } = this;
      const sentAt = this.now();
      const logIndex = Math.max(previous, log.snapshot.index);
      const entries = probing ? [] : log.after(logIndex);
      if (this.bug === 'known-batch-not-confirmed') entries.splice(BATCH_ENTRIES);
      const request: Append = {
        term,
        from: this.id,
        logIndex,
        logTerm: log.termAt(logIndex) ?? 0,
        entries,
        commit,
      };
      if (previous < logIndex && this.bug !== 'snapshot-never-sent') request.snapshot = log.snapshot;
      if (this.bug === 'read-round-kept-across-terms') request.round = round;
      const reply = await follower.peer.call<Reply>('append', request);
      if (this.bug !== 'term-in-reply-ignored') this.observe(reply?.term ?? 0);
      if (!this.leads(term)) return;
      probing = !reply?.success;
      if (reply) {
        previous = Math.min(reply.index, log.lastIndex);
        follower.round = reply.round ?? round;
        follower.contactAt = sentAt;
        if (reply.success) follower.match = previous;
        if (log.termAt(previous) === term && this.hasMajority(({ match }) => match >= previous))
          this.commit(previous);
        this.changed.notify();
      }
      if (probing) await sleep(HEARTBEAT_MS / 2);
      else
        await this.changed.until(
          () => log.lastIndex > previous || this.round > round || this.applied > commit,
          HEARTBEAT_MS,
        );
    }
  }

  private append({ term, from, logIndex, logTerm, entries, commit, snapshot, round }: Append): Reply {
    const { log } = this;
    if (term < (this.bug === 'old-leader-still-followed' ? this.leaderTerm : this.term))
      return this.reply(false);
    this.observe(term);
    this.leader = from;
    this.leaderTerm = term;
    this.heardAt = performance.now();
    if (snapshot) this.install(snapshot);
    const isCompacted = logIndex < log.snapshot.index;
    const discardsLog = isCompacted && this.bug === 'compacted-position-conflicts';
    if (discardsLog) log.clear();
    const matches =
      this.bug === 'previous-entry-not-checked' ||
      (isCompacted ? !discardsLog : log.termAt(logIndex) === logTerm);
    let matched = logIndex + entries.length;
    if (matches) {
      const first = entries.find(
        (entry) => entry.index > log.snapshot.index && log.termAt(entry.index) !== entry.term,
      );
      if (first) {
        this.abandon((index) => index >= first.index);
        log.append(entries.slice(entries.indexOf(first)));
      }
      this.commit(Math.min(commit, this.bug === 'commit-beyond-match' ? log.lastIndex : matched));
      if (!first && this.bug === 'known-batch-not-confirmed') matched = logIndex;
    }
    this.resetDeadline();
    this.changed.notify();
    const reply: Reply = {
      term,
      success: matches,
      index: matches ? matched : Math.min(this.applied, logIndex - 1),
    };
    if (round !== undefined) reply.round = this.highestRoundSeen = Math.max(this.highestRoundSeen, round);
    return reply;
  }

  private install(snapshot: Snapshot): void {
    if (snapshot.index <= this.applied) {
      if (this.bug === 'older-snapshot-installed') this.data = new Map(snapshot.data);
      return;
    }
    this.log.install(snapshot);
    const kept = this.bug === 'snapshot-merged-into-state' ? this.data : [];
    this.data = new Map([...kept, ...snapshot.data]);
    this.applied = snapshot.index;
    this.abandon((index) => this.log.at(index) === undefined);
  }

  /** An entry that leaves this log may still be committed elsewhere. */
  private abandon(isRemoved: (index: number) => boolean): void {
    const answer =
      this.bug === 'removed-entry-reported-failed' ? fail('not the leader') : info('leadership lost');
    for (const index of this.proposals.keys()) if (isRemoved(index)) this.settle(index, answer);
  }

  private settle(index: number, answer: Answer): void {
    const proposal = this.proposals.get(index);
    if (proposal) proposal.answer = answer;
    this.proposals.delete(index);
  }

  private commit(index: number): void {
    while (this.applied < index) {
      const operation = this.log.at(++this.applied)?.operation;
      if (operation) this.settle(this.applied, execute(this.data, operation));
    }
    const last = this.applied - (this.bug === 'snapshot-index-behind-data' ? RETAINED_ENTRIES : 0);
    const term = this.log.termAt(last);
    if (term === undefined || this.applied - this.log.snapshot.index < SNAPSHOT_ENTRIES) return;
    // A follower that is only a moment behind should not need a snapshot.
    const isCatchingUp = ({ match, contactAt }: Follower): boolean =>
      match < this.applied && this.now() - contactAt < ELECTION_MS;
    if (this.leads() && this.followers.some(isCatchingUp)) return;
    this.log.compact({ index: last, term, data: [...this.data] });
  }

  private async propose(operation: Operation): Promise<Answer> {
    if (!this.leads()) return fail('not the leader');
    if (this.bug === 'append-after-stepping-down') await sleep(PROPOSAL_QUEUE_MS);
    const index = this.log.lastIndex + 1;
    const proposal: { answer?: Answer } = {};
    this.log.append([{ index, term: this.term, operation }]);
    this.proposals.set(index, proposal);
    this.changed.notify();
    if (this.bug === 'acknowledged-by-position' && operation.f !== 'cas')
      return (await this.changed.until(() => this.applied >= index, PROPOSAL_MS))
        ? ok()
        : info('not committed in time');
    await this.changed.until(() => proposal.answer !== undefined, PROPOSAL_MS);
    if (this.bug === 'proposal-error-ignored' && operation.f !== 'cas') return ok();
    return proposal.answer ?? info('not committed in time');
  }

  private async route(operation: Operation): Promise<Answer> {
    if (this.leads()) return await this.propose(operation);
    return (await this.peers[this.leader ?? -1]?.forward('propose', operation)) ?? fail('no leader');
  }

  private async write(operation: Operation): Promise<Answer> {
    const isForwarded = !this.leads();
    const answer = await this.route(operation);
    if (this.bug !== 'forwarded-write-retried' || !isForwarded || answer.type !== 'info') return answer;
    const second = await this.route(operation);
    return second.type === 'ok' ? second : answer;
  }

  private readIndex(): Promise<number | undefined> {
    if (this.bug !== 'read-index-shared') return this.confirmCommit();
    return (this.pendingRead ??= this.confirmCommit().finally(() => (this.pendingRead = undefined)));
  }

  private async confirmCommit(): Promise<number | undefined> {
    const { term, bug } = this;
    const knowsCommit = (): boolean =>
      this.log.termAt(this.applied) === term || bug === 'no-entry-at-start-of-term';
    await this.changed.until(() => !this.leads(term) || knowsCommit());
    if (!this.leads(term) || !knowsCommit()) return undefined;
    const index = this.applied;
    if (bug === 'read-trusts-role') return index;
    if (
      bug === 'leader-lease-on-wall-clock' &&
      this.hasMajority(({ contactAt }) => this.now() - contactAt < ELECTION_MS * 0.9)
    )
      return index;
    const round = ++this.round;
    this.changed.notify();
    const inTime = await this.changed.until(
      () => !this.leads(term) || this.hasMajority((follower) => follower.round >= round),
    );
    return inTime && this.leads(term) ? index : undefined;
  }

  private async read({ key }: Operation): Promise<Answer> {
    const index = await (this.leads()
      ? this.readIndex()
      : this.peers[this.leader ?? -1]?.call<number>('readIndex', {}));
    if (index === undefined) return fail('no leader');
    if (!(await this.changed.until(() => this.applied >= index))) return fail('behind the leader');
    return ok(this.data.get(key) ?? null);
  }
}

/** A linearizable key-value store. Followers forward writes, and serve reads at the leader's read index. */
export function startRaft(config: Config): Handlers {
  return new Raft(config).handlers();
}
