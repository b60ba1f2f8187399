import { setTimeout as sleep } from 'node:timers/promises';
import { Conditions } from './conditions.ts';
import { Journal } from './journal.ts';
import { Peer } from './rpc.ts';
import type { Methods, Operation, Outcome, Settings, Status } from './types.ts';

const HEARTBEAT_MS = 100;
const ELECTION_MS = 700;
const RPC_MS = 1000;
const REQUEST_MS = 1500;
const BATCH = 200;
const SNAPSHOT_AFTER = 600;
const TRAILING_ENTRIES = 100;

type Position = { index: number; term: number };
type Entry = { term: number; op?: Operation };
type Pairs = [string, string][];
type Stored =
  | { kind: 'vote'; term: number; votedFor: number | null }
  | { kind: 'entry'; index: number; entry: Entry }
  | { kind: 'snapshot'; base: Position; log: Entry[]; applied: number; pairs: Pairs };
type VoteRequest = { term: number; from: number; last: Position };
type VoteReply = { term: number; granted: boolean };
type AppendRequest = { term: number; from: number; previous: Position; entries: Entry[]; commit: number };
type InstallRequest = { term: number; from: number; last: Position; pairs: Pairs };
/** After a rejection, `index` is the follower's commit index, at which the logs are known to agree. */
type AppendReply = { term: number; ok: boolean; index: number };
type Progress = { match: number; round: number; heardAt: number };

function execute(data: Map<string, string>, { f, key, value }: Operation): unknown {
  if (f === 'put') data.set(key, value as string);
  if (f === 'append') data.set(key, (data.get(key) ?? '') + (value as string));
  if (f === 'delete') data.delete(key);
  if (f !== 'cas') return undefined;
  const [expected, next] = value as [string | null, string];
  if ((data.get(key) ?? null) !== expected) return false;
  data.set(key, next);
  return true;
}

/** A key-value store on Raft. With three nodes, this node and any one other form a majority. */
export function raft(settings: Settings): Methods {
  const { self, bug } = settings;
  const nodes = settings.addresses.map((address) => new Peer(address));
  const others = nodes.filter((_, index) => index !== self);
  const journal = new Journal<Stored>(settings);
  const conditions = new Conditions();
  const proposals = new Map<number, (outcome: Outcome) => void>();
  let term = 0;
  let votedFor: number | null = null;
  let base: Position = { index: 0, term: 0 };
  let log: Entry[] = [];
  // Entries are applied as soon as they are committed, so this is also the commit index.
  let applied = 0;
  let data = new Map<string, string>();
  let leader: number | undefined;
  let followers: Progress[] = [];
  let readRound = 0;
  let electionAt = 0;

  const lastIndex = (): number => base.index + log.length;
  const entryAt = (index: number): Entry | undefined => log[index - base.index - 1];
  const termAt = (index: number): number => (index === base.index ? base.term : (entryAt(index)?.term ?? -1));
  const positionOf = (index: number): Position => ({ index, term: termAt(index) });
  const leads = (inTerm: number): boolean => leader === self && term === inTerm;

  function postponeElection(): void {
    electionAt = performance.now() + ELECTION_MS * (1 + Math.random());
  }

  function saveVote(newTerm: number, candidate: number | null): void {
    term = newTerm;
    votedFor = candidate;
    journal.append({ kind: 'vote', term, votedFor });
    journal.flush();
  }

  function saveSnapshot(): void {
    journal.rewrite([
      { kind: 'vote', term, votedFor },
      { kind: 'snapshot', base, log, applied, pairs: [...data] },
    ]);
  }

  function place(index: number, entry: Entry): void {
    log.splice(index - base.index - 1, Infinity, entry);
  }

  function store(index: number, entry: Entry): void {
    if (bug === 'raft-storage-rejects-overwrite' && index <= lastIndex())
      throw new Error(`Entry ${index} exists.`);
    place(index, entry);
    journal.append({ kind: 'entry', index, entry });
  }

  function forgetLeader(): void {
    if (leader === self) postponeElection();
    leader = undefined;
    const type = bug === 'raft-step-down-reports-failure' ? 'fail' : 'info';
    for (const resolve of proposals.values()) resolve({ type, error: 'not the leader' });
    proposals.clear();
    conditions.notify();
  }

  function observe(seenTerm: number): void {
    if (seenTerm <= term) return;
    saveVote(seenTerm, null);
    forgetLeader();
  }

  function follow(request: { term: number; from: number }): boolean {
    observe(request.term);
    if (request.term < term) return false;
    if (leader === self) forgetLeader();
    if (bug === 'raft-vote-cleared-by-leader' && leader !== request.from) saveVote(term, null);
    leader = request.from;
    postponeElection();
    return true;
  }

  function commit(index: number): void {
    while (applied < index) {
      const op = entryAt(++applied)?.op;
      const value = op && execute(data, op);
      proposals.get(applied)?.({ type: 'ok', value });
      proposals.delete(applied);
    }
    if (applied - base.index < SNAPSHOT_AFTER) return;
    const newBase = positionOf(applied - TRAILING_ENTRIES);
    log = log.slice(newBase.index - base.index);
    base = newBase;
    saveSnapshot();
  }

  function vote(request: VoteRequest): VoteReply {
    observe(request.term);
    const own = positionOf(lastIndex());
    const byIndex = request.last.term === own.term || bug === 'raft-vote-ignores-log-term';
    const upToDate = byIndex ? request.last.index >= own.index : request.last.term > own.term;
    const granted = request.term === term && upToDate && (votedFor ?? request.from) === request.from;
    if (granted) {
      saveVote(term, request.from);
      postponeElection();
    }
    return { term, granted };
  }

  function append(request: AppendRequest): AppendReply {
    if (!follow(request)) return { term, ok: false, index: applied };
    let { index } = request.previous;
    if (termAt(index) !== request.previous.term) return { term, ok: false, index: applied };
    for (const entry of request.entries) {
      if (termAt(++index) !== entry.term) store(index, entry);
    }
    journal.flush();
    commit(Math.min(request.commit, bug === 'raft-commits-unverified-suffix' ? lastIndex() : index));
    return { term, ok: true, index };
  }

  function install(request: InstallRequest): AppendReply {
    if (!follow(request)) return { term, ok: false, index: applied };
    const { last, pairs } = request;
    if (last.index > applied) {
      log = termAt(last.index) === last.term ? log.slice(last.index - base.index) : [];
      base = last;
      applied = last.index;
      data = new Map(bug === 'raft-snapshot-merged' ? [...data, ...pairs] : pairs);
      saveSnapshot();
    }
    return { term, ok: true, index: last.index };
  }

  function sendAfter(peer: Peer, index: number, count: number): Promise<AppendReply | undefined> {
    const header = { term, from: self };
    if (index < base.index) {
      const request: InstallRequest = { ...header, last: positionOf(applied), pairs: [...data] };
      return peer.call('install', request, 3 * RPC_MS);
    }
    const entries = log.slice(index - base.index, index - base.index + count);
    const request: AppendRequest = { ...header, previous: positionOf(index), entries, commit: applied };
    return peer.call('append', request, RPC_MS);
  }

  async function replicate(peer: Peer, progress: Progress): Promise<void> {
    const ownTerm = term;
    let previous = lastIndex();
    let probing = true;
    while (leads(ownTerm)) {
      const round = readRound;
      // The leader counts itself towards the majority, so its own copy must be durable first.
      if (bug !== 'raft-leader-counts-unwritten-entries') journal.flush();
      const reply: AppendReply | undefined = await sendAfter(peer, previous, probing ? 0 : BATCH);
      if (reply) observe(reply.term);
      if (!leads(ownTerm)) return;
      probing = !reply?.ok;
      previous = Math.min(reply?.index ?? Infinity, lastIndex());
      if (!reply) {
        await sleep(HEARTBEAT_MS);
        continue;
      }
      progress.heardAt = performance.now();
      progress.round = round;
      if (reply.ok) progress.match = reply.index;
      if (termAt(progress.match) === term) commit(progress.match);
      conditions.notify();
      if (reply.ok) await conditions.wait(() => previous < lastIndex() || round < readRound, HEARTBEAT_MS);
    }
  }

  function lead(): void {
    leader = self;
    followers = others.map((peer) => {
      const progress = { match: 0, round: 0, heardAt: performance.now() };
      void replicate(peer, progress);
      return progress;
    });
    // Only an entry of the current term can commit the entries of earlier terms.
    store(lastIndex() + 1, { term });
  }

  function campaign(): void {
    forgetLeader();
    saveVote(term + 1, self);
    postponeElection();
    const request: VoteRequest = { term, from: self, last: positionOf(lastIndex()) };
    let won = false;
    for (const peer of others) {
      void peer.call<VoteReply>('vote', request, RPC_MS).then((reply) => {
        if (reply) observe(reply.term);
        if (won || !reply?.granted || term !== request.term || leader !== undefined) return;
        won = true;
        lead();
      });
    }
  }

  async function read(key: string): Promise<Outcome> {
    const ownTerm = term;
    const round = ++readRound;
    conditions.notify();
    const confirmed = (): boolean =>
      bug === 'raft-read-without-quorum' || followers.some((progress) => progress.round >= round);
    const current = (): boolean => bug === 'raft-read-before-first-commit' || termAt(applied) === ownTerm;
    await conditions.wait(() => !leads(ownTerm) || (confirmed() && current()), REQUEST_MS);
    if (leads(ownTerm) && confirmed() && current()) return { type: 'ok', value: data.get(key) ?? null };
    return { type: 'fail', error: 'leadership is not confirmed' };
  }

  async function submit(op: Operation): Promise<Outcome> {
    if (leader !== self) return { type: 'fail', error: 'not the leader' };
    if (op.f === 'get') return read(op.key);
    store(lastIndex() + 1, { term, op });
    return new Promise((resolve) => {
      const timer = setTimeout(() => resolve({ type: 'info', error: 'not committed in time' }), REQUEST_MS);
      proposals.set(lastIndex(), (outcome) => {
        clearTimeout(timer);
        resolve(outcome);
      });
      conditions.notify();
    });
  }

  async function invoke(op: Operation): Promise<Outcome> {
    const target = leader === undefined || leader === self ? undefined : nodes[leader];
    if (!target) return submit(op);
    return (
      (await target.call<Outcome>('submit', op, REQUEST_MS + 500)) ?? { type: 'info', error: 'no reply' }
    );
  }

  journal.replay((item) => {
    if (item.kind === 'vote') ({ term, votedFor } = item);
    else if (item.kind === 'entry') place(item.index, item.entry);
    else {
      ({ base, log, applied } = item);
      data = new Map(item.pairs);
      if (bug === 'raft-applied-index-not-restored') applied = base.index;
    }
  });
  if (bug === 'raft-leader-counts-unwritten-entries') setInterval(() => journal.flush(), 1000);
  postponeElection();
  setInterval(() => {
    const now = performance.now();
    if (leader !== self) {
      if (now >= electionAt) campaign();
    } else if (followers.every(({ heardAt }) => now - heardAt > 2 * ELECTION_MS)) forgetLeader();
  }, 20);

  const status = (): Status => ({ role: leader === self ? 'leader' : 'follower', term });
  return { invoke, submit, vote, append, install, status };
}
