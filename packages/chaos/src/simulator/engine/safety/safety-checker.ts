import type { Observation } from '../plan.ts';
import type { InvariantChecker } from '../world/world.ts';
import { ClusterIdentityCheck } from './cluster-identity-check.ts';
import { CommitCheck } from './commit-check.ts';
import { ConfigurationCheck } from './configuration-check.ts';
import { ElectionCheck } from './election-check.ts';
import { LogMatchingCheck } from './log-matching-check.ts';
import { ObservedLog } from './observed-log.ts';
import { assertSafety, isUnchanged, staysLeader, type ObservedNode } from './observed-node.ts';
import { PromotionCheck } from './promotion-check.ts';

/**
 * Checks Raft's five safety properties (Raft figure 3), and further properties that follow from them. It observes a
 * node from outside after each step, and remembers every entry that was ever committed. No check depends on messages
 * that a node has yet to receive, so a correct cluster causes no violation. The cost of each check is proportional to
 * what changed in the step.
 */
export class SafetyChecker implements InvariantChecker {
  readonly #seen = new Map<string, ObservedNode>();
  readonly #logMatching = new LogMatchingCheck();
  readonly #clusterIdentity = new ClusterIdentityCheck();
  readonly #elections = new ElectionCheck();
  readonly #configurations = new ConfigurationCheck();
  readonly #promotions = new PromotionCheck();
  readonly #commits = new CommitCheck((index, term, id) => this.#configurations.committed(index, term, id));

  /** The highest index that any node has committed. */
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

  storedWhileStarting(id: string, index: number, term: number): void {
    this.#commits.storedWhileStarting(id, index, term);
  }

  /**
   * Tells the checks to tolerate the loss of data on a damaged disk. The node has detected the loss, and does not rely
   * on that data.
   */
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
      // The node is unchanged, but other nodes may have committed some of its entries in the meantime.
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
 * Checks that `snapshot <= applied <= committed <= last` and `durable <= last`. There must also be no gap between the
 * snapshot and the log. A gap is allowed only while a received snapshot is being installed, and none of the log is
 * durable yet.
 */
function stateOrder(node: Observation): void {
  const { id, snapshot, applied, commit, durable, last, firstStored } = node;
  const inOrder = snapshot <= applied && applied <= commit && commit <= last && durable <= last;
  const base = firstStored - 1;
  const begins = base <= (node.restoring ?? snapshot) || (durable < base && base <= commit);
  assertSafety(
    inOrder && begins,
    'state-order',
    () =>
      `${id} has snapshot ${snapshot}, applied ${applied}, commit ${commit}, durable ${durable}, a log from ${firstStored} to ${last}`,
  );
}

/**
 * A leader that is being removed continues to lead, without counting itself, but only until its removal has committed
 * (thesis §4.2.2).
 */
function leadsAsMember({ id, role, term, commit, configuration, configurationIndex }: Observation): void {
  const { voters, outgoing } = configuration;
  const member = voters.some((voter) => voter === id) || outgoing.some((voter) => voter === id);
  assertSafety(
    role !== 'leader' || member || commit < configurationIndex,
    'leader-is-member',
    () => `${id} leads term ${term}, though its removal at ${configurationIndex} has committed`,
  );
}

/**
 * Checks that terms and indexes never decrease. After a restart only the snapshot index is checked, because a node may
 * forget its commit index, and a term that was not durable.
 */
function monotonic(before: Observation, now: Observation, sameIncarnation: boolean): void {
  const names = sameIncarnation
    ? (['term', 'commit', 'applied', 'snapshot'] as const)
    : (['snapshot'] as const);
  for (const name of names)
    assertSafety(
      now[name] >= before[name],
      `monotonic-${name}`,
      () => `${now.id} went back from ${name} ${before[name]} to ${now[name]}`,
    );
}

/** A leader never overwrites or deletes entries of its log (Raft figure 3). */
function appendsOnly({ id, term }: Observation, replaced: number | null): void {
  assertSafety(
    replaced === null,
    'leader-append-only',
    () => `${id}, leader of term ${term}, changed its log from entry ${replaced ?? 0} on`,
  );
}
