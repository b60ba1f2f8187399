import type { Observation } from '../plan.ts';
import type { InvariantChecker } from '../world/world.ts';
import { ClusterIdentityCheck } from './cluster-identity-check.ts';
import { CommitCheck } from './commit-check.ts';
import { ConfigurationCheck } from './configuration-check.ts';
import { ElectionCheck } from './election-check.ts';
import { LogMatchingCheck } from './log-matching-check.ts';
import { ObservedLog } from './observed-log.ts';
import { assertProperty, isUnchanged, staysLeader, type ObservedNode } from './observed-node.ts';
import { PromotionCheck } from './promotion-check.ts';

/** Every property that is watched for, by the name that a violation has. */
export const SAFETY_PROPERTIES = {
  'election-safety': 'a term has at most one leader',
  'vote-once': 'no node votes twice in a term, also across restarts',
  'elected-by-quorum':
    'a leader has durable votes of a majority; in a joint configuration, of both majorities',
  'leader-append-only': 'a leader only appends to its log',
  'log-matching': 'if two logs contain the same entry, all entries before it are equal',
  'log-terms': 'terms never decrease within a log, and never exceed the current term of the node',
  'leader-completeness': 'a leader has all entries that were committed in earlier terms',
  'state-machine-safety': 'all nodes commit the same entry at an index',
  'current-term-commit':
    'a leader only counts replicas for entries of its own term (figure 8 of the Raft paper)',
  'committed-on-quorum':
    'committed entries are durable on a majority; in a joint configuration, on both majorities',
  'committed-durable': 'an entry that is committed and durable on a node stays there',
  'configuration-safety':
    'two disjoint majorities never exist; one change at a time; the latest configuration in the log is used',
  'leader-is-member': 'a leader steps down after its removal from the voters was committed',
  'state-order':
    'snapshot ≤ applied ≤ committed ≤ last, durable ≤ last, and there is no gap between snapshot and log',
  'monotonic-term': 'the term of a node never decreases, also across restarts',
  'monotonic-commit': 'the commit index never decreases while a process runs',
  'monotonic-applied': 'the applied index never decreases while a process runs',
  'monotonic-snapshot': 'a snapshot is never replaced by an older one, also across restarts',
  'still-held': 'a node with an older disk only participates if a majority has all committed entries',
  'newcomers-caught-up': 'a new member becomes a voter only after it has the log as of its addition',
  'one-birth': 'nodes never split into separate clusters, whatever happens to their disks',
} as const;

export type SafetyProperty = keyof typeof SAFETY_PROPERTIES;

/**
 * Watches a cluster from outside for Raft's five properties (Raft figure 3) and what rests on them. It sees a node after
 * each thing that happened to it, and remembers everything that was ever committed. Nothing it demands depends on what
 * a node has yet to hear, so no run of a correct cluster raises an alarm. A look costs what has changed since the last.
 */
export class SafetyChecker implements InvariantChecker {
  readonly #seen = new Map<string, ObservedNode>();
  readonly #logMatching = new LogMatchingCheck();
  readonly #clusterIdentity = new ClusterIdentityCheck();
  readonly #elections = new ElectionCheck();
  readonly #configurations = new ConfigurationCheck();
  readonly #promotions = new PromotionCheck();
  readonly #commits = new CommitCheck((index, term, id) => this.#configurations.committed(index, term, id));

  /** The highest index that anybody ever committed. */
  get committed(): number {
    return this.#commits.highest;
  }

  observe(nodes: readonly Observation[]): void {
    for (const node of nodes) this.#check(node);
  }

  /** A vote became durable. */
  voted(id: string, term: number, candidate: string): void {
    this.#elections.voted(id, term, candidate);
  }

  /** What a damaged disk lost is not held against the node: it knows, and promises nothing by it. */
  lost(id: string): void {
    this.#commits.lost(id, this.#seen.get(id));
    this.#seen.delete(id);
    this.#promotions.lost(id);
  }

  returned(node: Observation): void {
    this.lost(node.id);
    this.#elections.forget(node.id);
    this.#commits.stillHeld(node, this.#configurations.decided, this.#seen);
  }

  #check(node: Observation): void {
    const before = this.#seen.get(node.id) ?? null;
    const last = before?.observation.incarnation === node.incarnation ? before : null;
    if (last !== null && isUnchanged(last, node)) {
      // What it holds may have been committed by others meanwhile.
      this.#commits.staysDurable(node, last.log);
      return;
    }
    this.#clusterIdentity.check(node);
    stateOrder(node);
    leadsAsMember(node);
    if (before !== null) monotonic(before.observation, node, last !== null);
    const log = last?.log ?? new ObservedLog(node);
    const { replaced, changed } =
      last === null ? { replaced: null, changed: node.firstStored } : log.follow(node);
    if (staysLeader(last, node)) appendsOnly(node, replaced);
    if (changed !== null) this.#logMatching.check(node, log, changed);
    this.#elections.check(node, last);
    this.#configurations.check(node, last, log, changed !== null || replaced !== null);
    this.#promotions.check(node, last, this.#seen);
    this.#commits.check(node, last, log, this.#seen);
    this.#seen.set(node.id, { observation: node, log });
  }
}

/**
 * `snapshot <= applied <= committed <= last`, nothing is durable beyond the end, and the log begins at most right
 * behind the snapshot: save while a received one is being put in its place, when nothing of the log is durable yet.
 */
function stateOrder(node: Observation): void {
  const { id, snapshot, applied, commit, durable, last, firstStored } = node;
  const inOrder = snapshot <= applied && applied <= commit && commit <= last && durable <= last;
  const base = firstStored - 1;
  const begins = base <= snapshot || (durable < base && base <= commit);
  assertProperty(
    inOrder && begins,
    'state-order',
    () =>
      `${id} has snapshot ${snapshot}, applied ${applied}, commit ${commit}, durable ${durable}, a log from ${firstStored} to ${last}`,
  );
}

/** A leader that is removed leads, without counting itself, until its removal has committed (thesis §4.2.2). */
function leadsAsMember({ id, role, term, commit, configuration, configurationIndex }: Observation): void {
  const { voters, outgoing } = configuration;
  const member = voters.some((voter) => voter === id) || outgoing.some((voter) => voter === id);
  assertProperty(
    role !== 'leader' || member || commit < configurationIndex,
    'leader-is-member',
    () => `${id} leads term ${term}, though its removal at ${configurationIndex} has committed`,
  );
}

/** After a restart, a node need not know what was committed, nor a term that was not durable. */
function monotonic(before: Observation, now: Observation, sameIncarnation: boolean): void {
  const names = sameIncarnation
    ? (['term', 'commit', 'applied', 'snapshot'] as const)
    : (['snapshot'] as const);
  for (const name of names)
    assertProperty(
      now[name] >= before[name],
      `monotonic-${name}`,
      () => `${now.id} went back from ${name} ${before[name]} to ${now[name]}`,
    );
}

/** A leader never overwrites or deletes entries of its log (Raft figure 3). */
function appendsOnly({ id, term }: Observation, replaced: number | null): void {
  assertProperty(
    replaced === null,
    'leader-append-only',
    () => `${id}, leader of term ${term}, changed its log from entry ${replaced ?? 0} on`,
  );
}
