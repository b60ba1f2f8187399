import { join } from 'node:path';

import { Journal } from './disk.ts';
import { forward, linksOf, type Link } from './network.ts';
import { fail, ok, unknown } from './types.ts';
import type { Json, Methods, Operation, Outcome, Settings, Status } from './types.ts';

const HEARTBEAT_MS = 100;
const ELECTION_MS = 600;
const CALL_TIMEOUT_MS = 2000;
const COMMIT_TIMEOUT_MS = 5000;
const SNAPSHOT_EVERY = 256;

type Entry = { term: number; operation?: Operation };
type Snapshot = { index: number; term: number; data: [string, Json][] };
type Header = { term: number; from: number };
type VoteRequest = Header & { lastIndex: number; lastTerm: number };
type Heartbeat = Header & { commit: number };
type AppendRequest = Heartbeat & { previous: number; previousTerm: number; entries: Entry[] };
type InstallRequest = Header & { snapshot: Snapshot };
/** `index` is the last index up to which the follower knows that its log agrees with the leader's. */
type Reply = { term: number; success: boolean; index: number };
type Progress = { link: Link; next: number; match: number; busy: boolean };

/** A key-value store on Raft, with snapshots and with reads that a majority confirms. */
export function raft(settings: Settings): Methods {
  const { self, dataDir, bug } = settings;
  const links = linksOf(settings);
  const voteFile = new Journal<{ term: number; votedFor: number | null }>(join(dataDir, 'vote'));
  // The log file begins with the snapshot, if there is one.
  const logFile = new Journal<Snapshot | Entry>(join(dataDir, 'log'));
  const stored = logFile.recover();
  const waiters = new Map<number, { term: number; resolve: (outcome: Outcome) => void }>();

  let { term, votedFor } = voteFile.recover().at(-1) ?? { term: 0, votedFor: null };
  let snapshot = stored.find((record) => 'data' in record) ?? { index: 0, term: 0, data: [] };
  let log: Entry[] = stored.filter((record) => !('data' in record));
  let data = new Map(snapshot.data);
  // Entries are applied as soon as they are committed, so this is also the last applied index.
  let commit = snapshot.index;
  let role: 'follower' | 'candidate' | 'leader' = 'follower';
  let leader = -1;
  let followers: Progress[] = [];
  let electionAt = 0;

  const lastIndex = (): number => snapshot.index + log.length;
  const entryAt = (index: number): Entry | undefined => log[index - snapshot.index - 1];
  const termAt = (index: number): number =>
    index === snapshot.index ? snapshot.term : (entryAt(index)?.term ?? -1);
  const reply = (success: boolean, index = commit): Reply => ({ term, success, index });
  const leadsIn = (someTerm: number): boolean => role === 'leader' && term === someTerm;

  function postponeElection(): void {
    electionAt = performance.now() + ELECTION_MS * (1 + Math.random());
  }

  function saveVote(newTerm: number, candidate: number | null): void {
    term = newTerm;
    votedFor = candidate;
    voteFile.append([{ term, votedFor }]);
  }

  function observeTerm(seen: number): void {
    if (seen <= term) return;
    if (role === 'leader') postponeElection();
    saveVote(seen, null);
    role = 'follower';
    leader = -1;
  }

  async function call(link: Link, method: string, request: object): Promise<Reply | undefined> {
    const answer = await link.call<Reply>(method, { term, from: self, ...request }, CALL_TIMEOUT_MS);
    if (answer) observeTerm(answer.term);
    return answer;
  }

  function apply({ f, key, value = null }: Operation): Outcome {
    const current = data.get(key) ?? null;
    if (f === 'cas') {
      const [expected, next] = value as [Json, Json];
      if (current === expected) data.set(key, next);
      return ok(current === expected);
    }
    if (f === 'delete') data.delete(key);
    else data.set(key, f === 'append' ? ((current ?? '') as string) + (value as string) : value);
    return ok();
  }

  function commitUpTo(index: number): void {
    if (bug === 'raft-log-synced-at-commit' && commit < index) logFile.sync();
    while (commit < Math.min(index, lastIndex())) {
      const entry = entryAt(++commit) as Entry;
      const outcome = entry.operation ? apply(entry.operation) : ok();
      const waiter = waiters.get(commit);
      waiters.delete(commit);
      const isOwnEntry = waiter?.term === entry.term || bug === 'waiter-matched-by-index';
      waiter?.resolve(isOwnEntry ? outcome : fail('another leader replaced the entry'));
      if (commit - snapshot.index >= SNAPSHOT_EVERY) {
        saveSnapshot({ index: commit, term: entry.term, data: [...data] });
      }
    }
  }

  function saveSnapshot(next: Snapshot): void {
    log = termAt(next.index) === next.term ? log.slice(next.index - snapshot.index) : [];
    snapshot = next;
    logFile.replace([snapshot, ...log]);
  }

  function store(entries: Entry[]): void {
    if (bug === 'raft-log-synced-at-commit') logFile.write(entries);
    else logFile.append(entries);
    log = log.concat(entries);
  }

  function campaign(): void {
    saveVote(term + 1, bug === 'raft-own-vote-not-recorded' ? null : self);
    role = 'candidate';
    leader = -1;
    postponeElection();
    const campaignTerm = term;
    for (const link of links.values()) {
      void call(link, 'vote', { lastIndex: lastIndex(), lastTerm: termAt(lastIndex()) }).then((answer) => {
        const isCurrent = term === campaignTerm || bug === 'late-vote-counted';
        // Among three nodes, one vote besides the candidate's own makes a majority.
        if (answer?.success && role === 'candidate' && isCurrent) lead();
      });
    }
  }

  function lead(): void {
    role = 'leader';
    leader = self;
    followers = [...links.values()].map((link) => ({ link, next: lastIndex() + 1, match: 0, busy: false }));
    store([{ term }]);
    tick();
  }

  /** Resolves with whether the follower still accepts this node as its leader. */
  async function heartbeat({ link, match }: Progress): Promise<boolean> {
    const sentIn = term;
    const known = bug === 'heartbeat-commits-unmatched' ? commit : Math.min(commit, match);
    const answer = await call(link, 'heartbeat', { commit: known });
    return answer?.success === true && answer.term === sentIn;
  }

  async function replicate(follower: Progress): Promise<void> {
    if (follower.busy || follower.next > lastIndex()) return;
    const sentIn = term;
    const previous = follower.next - 1;
    follower.busy = true;
    const needsSnapshot = previous < snapshot.index;
    const answer = await (needsSnapshot
      ? call(follower.link, 'install', { snapshot })
      : call(follower.link, 'append', {
          previous,
          previousTerm: termAt(previous),
          entries: log.slice(previous - snapshot.index),
          commit,
        }));
    follower.busy = bug === 'raft-failed-snapshot-stops-replication' && needsSnapshot && !answer;
    if (!answer || !leadsIn(sentIn)) return;
    follower.next = answer.index + 1;
    if (!answer.success) return;
    follower.match = answer.index;
    // The leader has stored its whole log, so one follower completes the majority.
    if (termAt(follower.match) === term) commitUpTo(follower.match);
    await replicate(follower);
  }

  function tick(): void {
    if (role === 'leader') {
      for (const follower of followers) {
        void heartbeat(follower);
        void replicate(follower);
      }
    } else if (performance.now() >= electionAt) campaign();
  }

  function vote(request: VoteRequest): Reply {
    observeTerm(request.term);
    const ownTerm = termAt(lastIndex());
    const isUpToDate =
      request.lastTerm === ownTerm || bug === 'vote-compares-index-only'
        ? request.lastIndex >= lastIndex()
        : request.lastTerm > ownTerm;
    if (request.term < term || !isUpToDate || (votedFor ?? request.from) !== request.from)
      return reply(false);
    saveVote(term, request.from);
    postponeElection();
    return reply(true);
  }

  /** Wraps a method that only the leader of the current term may call. */
  function fromLeader<Request extends Header>(handle: (request: Request) => Reply) {
    return (request: Request): Reply => {
      observeTerm(request.term);
      if (request.term < term) return reply(false);
      role = 'follower';
      leader = request.from;
      postponeElection();
      return handle(request);
    };
  }

  function append({ previous, previousTerm, entries, commit: leaderCommit }: AppendRequest): Reply {
    if (previous >= snapshot.index && termAt(previous) !== previousTerm) return reply(false);
    const firstNew = entries.findIndex(
      (entry, offset) => previous + offset >= snapshot.index && termAt(previous + offset + 1) !== entry.term,
    );
    if (firstNew >= 0) {
      if (previous + firstNew < lastIndex()) {
        log = log.slice(0, previous + firstNew - snapshot.index);
        if (bug !== 'truncation-not-stored') logFile.replace([snapshot, ...log]);
      }
      store(entries.slice(firstNew));
    }
    commitUpTo(Math.min(leaderCommit, previous + entries.length));
    return reply(true, previous + entries.length);
  }

  function install({ snapshot: received }: InstallRequest): Reply {
    if (received.index > commit) {
      saveSnapshot(received);
      data = new Map(bug === 'snapshot-merged-into-state' ? [...data, ...received.data] : received.data);
      commit = received.index;
    }
    return reply(true, received.index);
  }

  function read(key: string): Outcome | Promise<Outcome> {
    if (termAt(commit) !== term && bug !== 'read-before-first-commit') return fail('the leader is not ready');
    const outcome = ok(data.get(key) ?? null);
    if (bug === 'read-without-majority') return outcome;
    return new Promise((resolve) => {
      const calls = followers.map(async (follower) => (await heartbeat(follower)) && resolve(outcome));
      void Promise.all(calls).then(() => resolve(fail('no majority confirmed the leader')));
    });
  }

  function execute(operation: Operation): Outcome | Promise<Outcome> {
    if (role !== 'leader') return fail('not the leader');
    if (operation.f === 'get') return read(operation.key);
    store([{ term, operation }]);
    return new Promise((resolve) => {
      waiters.set(lastIndex(), { term, resolve });
      setTimeout(() => resolve(unknown('not committed in time')), COMMIT_TIMEOUT_MS);
      for (const follower of followers) void replicate(follower);
    });
  }

  const noReply = bug === 'raft-unanswered-forward-reported-failed' ? fail : unknown;
  postponeElection();
  setInterval(tick, HEARTBEAT_MS);
  return {
    vote,
    append: fromLeader(append),
    install: fromLeader(install),
    heartbeat: fromLeader((request: Heartbeat) => {
      commitUpTo(request.commit);
      return reply(true);
    }),
    execute,
    invoke: (operation: Operation) =>
      role === 'leader' ? execute(operation) : forward(links.get(leader), operation, noReply),
    status: (): Status => ({ isLeader: role === 'leader', term }),
  };
}
