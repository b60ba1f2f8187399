// Seaworthy's check of its nodes' logs. Each server logs its Raft events as JSON lines. After a run they are checked
// against Raft's invariants about terms, votes, leaders and members, and the findings go to the general runner.
import type { CheckLogs, LogFindings } from '../../../runner/verdict/invariants.ts';
import type { InvariantViolation } from '../../../runner/verdict/results.ts';
import { hasOwnTerm, readNodeLog, type NodeLog, type RaftEvent } from './node-log.ts';
import { checkTransitions } from './transitions.ts';

export const checkRaftLogs: CheckLogs = async (files) =>
  findInLogs(await Promise.all(files.map(({ node, path }) => readNodeLog(node, path))));

export function findInLogs(logs: readonly NodeLog[]): LogFindings {
  const directories = logs.flatMap(splitByDirectory);
  const violations = [
    ...checkLeaders(logs),
    ...directories.flatMap(checkDurability),
    ...directories.flatMap(checkTransitions),
    ...checkIds(directories),
    ...checkMembers(directories),
  ];
  const leaders: { node: string; term: number }[] = [];
  let highestTerm = 0;
  for (const { node, events } of logs) {
    for (const event of events) {
      if (hasOwnTerm(event)) highestTerm = Math.max(highestTerm, event.term);
      if (event.type === 'role' && event.role === 'leader') leaders.push({ node, term: event.term });
    }
  }
  return { hasEvents: logs.some(({ events }) => events.length > 0), violations, leaders, highestTerm };
}

/**
 * Splits a log at each wipe: a node whose data were deleted must rejoin as a new member, and is checked as
 * one.
 */
function splitByDirectory({ node, events }: NodeLog): NodeLog[] {
  const ends = events.flatMap((event, position) => (event.type === 'emptied' ? [position] : []));
  return [...ends, events.length].map((end, number) => ({
    node,
    events: events.slice(number === 0 ? 0 : (ends[number - 1] ?? 0) + 1, end),
  }));
}

/** Election safety (Raft figure 3): at most one leader per term, as logged by the leader or its followers. */
function checkLeaders(logs: readonly NodeLog[]): InvariantViolation[] {
  const leaders = new Map<number, Set<string>>();
  for (const { node, events } of logs) {
    for (const event of events) {
      if (event.type !== 'role') continue;
      const leader = event.leader ?? (event.role === 'leader' ? node : null);
      if (leader === null) continue;
      leaders.set(event.term, (leaders.get(event.term) ?? new Set()).add(leader));
    }
  }
  return [...leaders]
    .filter(([, nodes]) => nodes.size > 1)
    .map(([term, set]) => {
      const nodes = [...set].sort();
      return {
        invariant: 'one leader per term',
        sentence: `${nodes.join(' and ')} were both leader in term ${term}`,
        nodes,
        term,
      };
    });
}

/**
 * Checks that no two data directories use the same member id. Votes and acknowledgements are counted by member id, and
 * two directories with the same id could make conflicting promises.
 */
function checkIds(directories: readonly NodeLog[]): InvariantViolation[] {
  const owners = new Map<string, NodeLog>();
  const violations: InvariantViolation[] = [];
  for (const directory of directories) {
    for (const event of directory.events) {
      if (event.type !== 'role' || event.role !== 'leader' || event.leader === null) continue;
      const owner = owners.get(event.leader) ?? directory;
      owners.set(event.leader, owner);
      if (owner === directory) continue;
      const nodes = [...new Set([owner.node, directory.node])];
      const sentence = `${event.leader} was leader in term ${event.term} with different data than before`;
      violations.push({ invariant: 'ids are never reused', sentence, nodes, term: event.term });
    }
  }
  return violations;
}

/**
 * Checks that the nodes agree on who the members are (state machine safety, Raft figure 3). A leader changes the
 * membership only after the previous change has committed. So every configuration in a log except the newest is
 * committed, and must be the same in every log that has it.
 */
function checkMembers(directories: readonly NodeLog[]): InvariantViolation[] {
  const agreed = new Map<number, { node: string; members: string }>();
  const violations: InvariantViolation[] = [];
  for (const { node, events } of directories) {
    for (const [index, members] of [...configurationsOf(events)].slice(0, -1)) {
      const other = agreed.get(index) ?? { node, members };
      agreed.set(index, other);
      if (other.members === members) continue;
      const sentence = `at index ${index}, ${other.node} has the members ${other.members}, and ${node} has ${members}`;
      violations.push({ invariant: 'members are agreed on', sentence, nodes: [other.node, node] });
    }
  }
  return violations;
}

/** The configurations that a node's Raft log holds after these events, by log index. */
function configurationsOf(events: readonly RaftEvent[]): ReadonlyMap<number, string> {
  const held = new Map<number, string>();
  const keep = (after: number, through: number): void => {
    for (const index of held.keys()) if (index <= after || index > through) held.delete(index);
  };
  for (const event of events) {
    // A crash may have lost the tail of the log. Entries covered by a snapshot can no longer be compared.
    if (event.type === 'started') keep(event.snapshot, event.last);
    if (event.type === 'snapshot-installed') held.clear();
    if (event.type === 'truncated') keep(0, event.from - 1);
    if (event.type !== 'configuration') continue;
    keep(0, event.index - 1);
    held.set(event.index, JSON.stringify(event.configuration));
  }
  return held;
}

/**
 * A node must not forget its term or its vote (Raft figure 2, persistent state).
 *
 * A node logs an event when it begins to persist it, and may crash before that completes; such a vote was
 * never sent. So an event counts as durable only once the node logs another one without a restart in between.
 */
function checkDurability({ node, events }: NodeLog): InvariantViolation[] {
  const memory = new DurabilityCheck(node);
  for (const [position, event] of events.entries()) {
    const next = events[position + 1];
    memory.take(event, next !== undefined && next.type !== 'started');
  }
  return memory.violations;
}

class DurabilityCheck {
  readonly violations: InvariantViolation[] = [];
  readonly #node: string;
  /** The highest term since the last restart, and the highest that is known to be durable. */
  #term = 0;
  #boundTerm = 0;
  readonly #votes = new Map<number, string>();
  readonly #boundVotes = new Map<number, string>();

  constructor(node: string) {
    this.#node = node;
  }

  take(event: RaftEvent, binds: boolean): void {
    if (!hasOwnTerm(event)) return;
    if (event.type === 'started') this.#start(event.term, event.votedFor);
    // A vote is logged once it is durable, when the node may be in a later term already.
    else if (event.type !== 'voted' && event.term < this.#term)
      this.#report(...this.#termDecreased(event.term, this.#term), event.term);
    if (event.type === 'voted') this.#vote(event.term, event.candidate, binds);
    this.#term = Math.max(this.#term, event.term);
    if (binds) this.#boundTerm = Math.max(this.#boundTerm, event.term);
  }

  #start(term: number, votedFor: string | null): void {
    this.#term = 0;
    this.#votes.clear();
    for (const [votedTerm, candidate] of this.#boundVotes) this.#votes.set(votedTerm, candidate);
    if (term < this.#boundTerm) this.#report(...this.#termDecreased(term, this.#boundTerm), term);
    const candidate = this.#boundVotes.get(term);
    if (candidate === undefined || candidate === votedFor) return;
    const remembered = votedFor === null ? 'remembered no vote' : `remembered a vote for ${votedFor}`;
    this.#report(
      'votes are remembered',
      `${this.#node} voted for ${candidate} in term ${term}, but after its restart ${remembered} in that term`,
      term,
    );
  }

  #termDecreased(term: number, before: number): [string, string] {
    return ['terms never decrease', `${this.#node} was in term ${before}, and later in term ${term}`];
  }

  #vote(term: number, candidate: string, binds: boolean): void {
    const before = this.#votes.get(term);
    if (before !== undefined && before !== candidate) {
      const sentence = `${this.#node} voted for ${before} and for ${candidate} in term ${term}`;
      this.#report('one vote per term', sentence, term);
    }
    this.#votes.set(term, candidate);
    if (binds) this.#boundVotes.set(term, candidate);
  }

  #report(invariant: string, sentence: string, term: number): void {
    this.violations.push({ invariant, sentence, nodes: [this.#node], term });
  }
}
