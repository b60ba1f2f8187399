import type { Configuration } from '@seaworthy/core';
import { decides } from '@seaworthy/core/testing';

import type { Observation } from '../plan.ts';
import type { ObservedLog } from './observed-log.ts';
import { assertProperty, staysLeader, type ObservedNode, type ObservedNodes } from './observed-node.ts';

/** Watches what is committed: by whom, on whom, and that it stays. */
export class CommitCheck {
  /** The term of each entry that was ever committed by anybody; the place is the index. */
  readonly #terms: number[] = [0];
  /** The term that whoever was first seen to have committed it was in: it committed in that term or before. */
  readonly #committedIn: number[] = [0];
  /** The highest index up to which each node was seen to hold what is committed, durably. */
  readonly #held = new Map<string, number>();
  /** Nodes as they were before their disks lost something: what they acknowledged then may still be on its way. */
  readonly #beforeLoss = new Map<string, ObservedNode[]>();
  readonly #onCommitted: (index: number, term: number, id: string) => void;

  /** `onCommitted` hears of every entry that nobody was seen to have committed before. */
  constructor(onCommitted: (index: number, term: number, id: string) => void) {
    this.#onCommitted = onCommitted;
  }

  /** The highest index that anybody ever committed. */
  get highest(): number {
    return this.#terms.length - 1;
  }

  check(node: Observation, last: ObservedNode | null, log: ObservedLog, seen: ObservedNodes): void {
    this.#stateMachineSafety(node, last, seen);
    if (node.role === 'leader') this.#leaderCompleteness(node, last);
    if (staysLeader(last, node) && node.commit > last.observation.commit) {
      ofOwnTerm(node, log);
      onQuorum(node, last, log, (voter) => [seen.get(voter), ...(this.#beforeLoss.get(voter) ?? [])]);
    }
    this.staysDurable(node, log);
  }

  /** What was committed once stays, at its index, on whoever commits it (Raft figure 3, state machine safety). */
  #stateMachineSafety(node: Observation, last: ObservedNode | null, seen: ObservedNodes): void {
    const from = Math.max(last?.observation.commit ?? 0, node.firstStored - 1) + 1;
    const before = this.highest;
    for (let index = from; index <= node.commit; index++) {
      const term = Number(node.termAt(index));
      const known = this.#terms[index];
      assertProperty(
        known === undefined || known === term,
        'state-machine-safety',
        () => `${node.id} commits ${term}/${index} where ${known ?? ''}/${index} was committed`,
      );
      if (known !== undefined) continue;
      this.#terms[index] = term;
      this.#committedIn[index] = node.term;
      this.#onCommitted(index, term, node.id);
    }
    if (this.highest > before) this.#laterLeadersHold(node, seen);
  }

  /**
   * A leader holds whatever committed in earlier terms (Raft figure 3, leader completeness). Looked at when it begins to
   * lead: it only appends.
   */
  #leaderCompleteness(node: Observation, last: ObservedNode | null): void {
    if (staysLeader(last, node)) return;
    for (let index = node.firstStored; index <= this.highest; index++) {
      const term = this.#terms[index];
      // A leader that was paused as it was elected may learn of it when later terms have committed more.
      if (term === undefined || (this.#committedIn[index] ?? 0) >= node.term) continue;
      assertProperty(
        node.termAt(index) === term,
        'leader-completeness',
        () => `${node.id}, leader of term ${node.term}, lacks the committed entry ${term}/${index}`,
      );
    }
  }

  /** The same, from the other side: acknowledgements may reach an old leader when the next one leads already. */
  #laterLeadersHold({ id, commit, term }: Observation, seen: ObservedNodes): void {
    for (const [other, { observation, log }] of seen) {
      if (observation.role !== 'leader' || observation.term <= term || log.first > commit) continue;
      assertProperty(
        log.at(commit) === this.#terms[commit],
        'leader-completeness',
        () =>
          `${id} commits ${this.#terms[commit] ?? ''}/${commit} in term ${term}, which ${other} lacks, leader of term ${observation.term}`,
      );
    }
  }

  /** Demands that whatever is committed is on a majority, to which `node` belongs only with what it has now. */
  stillHeld(node: Observation, deciders: Configuration | null, seen: ObservedNodes): void {
    const index = this.highest;
    const term = this.#terms[index];
    const holds = (voter: string): boolean => {
      if (voter === node.id) return node.firstStored > index || node.termAt(index) === term;
      const log = seen.get(voter)?.log;
      return log !== undefined && (log.first > index || log.at(index) === term);
    };
    assertProperty(
      deciders === null || decides(deciders, holds),
      'still-held',
      () =>
        `${node.id} takes part with a log that ends at ${node.last}, and no majority has ${term ?? ''}/${index}`,
    );
  }

  /** What was durable on a node may not be any more. */
  lost(id: string, before: ObservedNode | undefined): void {
    if (before !== undefined) this.#beforeLoss.set(id, [...(this.#beforeLoss.get(id) ?? []), before]);
    this.#held.delete(id);
  }

  /**
   * What is committed and durable on a node is never gone from it again, restarts or not: no later leader can lack it, so
   * nobody has it removed. A log that begins later stands behind a snapshot that holds it.
   */
  staysDurable(node: Observation, log: ObservedLog): void {
    const held = this.#held.get(node.id) ?? 0;
    if (held > 0) {
      const isThere = log.first > held || log.at(held) === this.#terms[held];
      assertProperty(
        isThere,
        'committed-durable',
        () =>
          `${node.id} has lost ${this.#terms[held] ?? ''}/${held}, which is committed and was durable on it; its log now ends at ${node.last}`,
      );
    }
    // It may hold what others committed, or something else at that index; then what it knows to be committed counts.
    const most = Math.min(node.durable, this.highest);
    if (most <= held) return;
    const sure = log.at(most) === this.#terms[most] ? most : Math.min(node.durable, node.commit);
    if (sure > held && log.at(sure) === this.#terms[sure]) this.#held.set(node.id, sure);
  }
}

/** Entries of earlier terms commit only along with one of the leader's own term (Raft §5.4.2, figure 8). */
function ofOwnTerm({ id, commit, term }: Observation, log: ObservedLog): void {
  assertProperty(
    log.at(commit) === term,
    'current-term-commit',
    () =>
      `${id}, leader of term ${term}, committed ${log.at(commit) ?? ''}/${commit} by counting who holds it`,
  );
}

/**
 * Whatever a leader commits, a quorum of the configuration in effect has made durable. Each of them said so while it
 * followed this leader, and whoever was elected since has the entry too, so nobody has removed it (Raft §5.4.3).
 * A node that is down keeps what it made durable; one whose log begins later holds the entry in a snapshot.
 */
function onQuorum(
  node: Observation,
  last: ObservedNode,
  log: ObservedLog,
  statesOf: (voter: string) => readonly (ObservedNode | undefined)[],
): void {
  const { id, commit, configuration, term } = node;
  const has = (found: ObservedNode | undefined): boolean => {
    if (found === undefined) return false;
    return found.log.first > commit || (found.observation.durable >= commit && found.log.at(commit) === term);
  };
  const holds = (voter: string): boolean =>
    voter === id ? has({ observation: node, log }) : statesOf(voter).some(has);
  // Its newest configuration may have taken effect by this very commit; then the one before decided.
  const decided = [configuration, last.observation.configuration].some((deciders) =>
    decides(deciders, holds),
  );
  assertProperty(
    decided,
    'committed-on-quorum',
    () => `${id} committed ${term}/${commit}, which no majority has durable`,
  );
}
