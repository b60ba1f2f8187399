import type { Configuration } from '@seaworthy/core';
import { decides } from '@seaworthy/core/internal/testing';

import type { Observation } from '../plan.ts';
import type { ObservedLog } from './observed-log.ts';
import { assertSafety, staysLeader, type ObservedNode, type ObservedNodes } from './observed-node.ts';

/** Checks commits: a quorum has each committed entry durably, all nodes agree on it, and it is never lost. */
export class CommitCheck {
  /**
   * By index, the term of each entry that any node has committed. This is no array, because the indices of a restored
   * cluster exceed the largest length of one.
   */
  readonly #terms = new Map([[0, 0]]);
  #highest = 0;
  /**
   * For each index, the current term of the first node that was seen to commit the entry. The entry was committed in
   * that term or earlier.
   */
  readonly #committedIn = new Map([[0, 0]]);
  /** For each node, the highest committed index that was seen to be durable on it. */
  readonly #held = new Map<string, number>();
  /** The states that nodes had before their disks lost data. Acknowledgements from that time may still be in flight. */
  readonly #beforeLoss = new Map<string, ObservedNode[]>();
  /** The last durable entry of each node that has taken part in Raft since it was last observed. */
  readonly #unobserved = new Map<string, { readonly index: number; readonly term: number }>();
  readonly #onCommitted: (index: number, term: number, id: string) => void;

  /** `onCommitted` is called for each entry when the first node is seen to commit it. */
  constructor(onCommitted: (index: number, term: number, id: string) => void) {
    this.#onCommitted = onCommitted;
  }

  /** The highest index that any node has committed. */
  get highest(): number {
    return this.#highest;
  }

  check(node: Observation, last: ObservedNode | null, log: ObservedLog, seen: ObservedNodes): void {
    this.#unobserved.delete(node.id);
    const isFirst = node.commit > this.highest;
    this.#stateMachineSafety(node, last, seen);
    if (node.role === 'leader') this.#leaderCompleteness(node, last);
    // A follower that commits an entry of its log before any other node has committed early, and must follow the
    // leader's rules. Its snapshot may be the first that the checks see of a restored cluster.
    const decided =
      staysLeader(last, node) || (isFirst && node.role !== 'leader' && node.commit >= log.first);
    if (last !== null && decided && node.commit > last.observation.commit) {
      ofOwnTerm(node, log);
      onQuorum(node, last, log, (voter) => this.#hasDurable(voter, node, seen));
    }
    this.staysDurable(node, log);
  }

  /**
   * Records an entry that a starting server has stored. A server already acknowledges entries while it replays its log,
   * but cannot be observed until the replay has finished.
   */
  storedWhileStarting(id: string, index: number, term: number): void {
    this.#unobserved.set(id, { index, term });
  }

  /**
   * Whether a voter has durably stored the entry that the leader is committing. An entry that the voter had before its
   * disk lost data counts too.
   */
  #hasDurable(voter: string, leader: Observation, seen: ObservedNodes): boolean {
    const stored = this.#unobserved.get(voter);
    // A log that ends with an entry of the leader's term matches the leader's log up to that entry (Raft §5.3).
    if (stored?.term === leader.term && stored.index >= leader.commit) return true;
    return [seen.get(voter), ...(this.#beforeLoss.get(voter) ?? [])].some((state) =>
      hasCommit(state, leader),
    );
  }

  /** All nodes commit the same entry at an index (Raft figure 3, state machine safety). */
  #stateMachineSafety(node: Observation, last: ObservedNode | null, seen: ObservedNodes): void {
    const from = Math.max(last?.observation.commit ?? 0, node.firstStored - 1) + 1;
    const before = this.highest;
    for (let index = from; index <= node.commit; index++) {
      const term = Number(node.termAt(index));
      const known = this.#terms.get(index);
      assertSafety(
        known === undefined || known === term,
        'state-machine-safety',
        () => `${node.id} commits ${term}/${index} where ${known ?? ''}/${index} was committed`,
      );
      if (known !== undefined) continue;
      this.#terms.set(index, term);
      this.#committedIn.set(index, node.term);
      this.#highest = Math.max(this.#highest, index);
      this.#onCommitted(index, term, node.id);
    }
    if (this.highest > before) this.#laterLeadersHold(node, seen);
  }

  /**
   * A leader has all entries committed in earlier terms (Raft figure 3, leader completeness). Checked only at
   * the start of its term, since a leader only appends.
   */
  #leaderCompleteness(node: Observation, last: ObservedNode | null): void {
    if (staysLeader(last, node)) return;
    for (let index = node.firstStored; index <= this.highest; index++) {
      const term = this.#terms.get(index);
      // Skip entries that were committed in this leader's term or later. A leader that was paused during its election
      // may learn that it won only after later terms have committed more entries.
      if (term === undefined || (this.#committedIn.get(index) ?? 0) >= node.term) continue;
      assertSafety(
        node.termAt(index) === term,
        'leader-completeness',
        () => `${node.id}, leader of term ${node.term}, lacks the committed entry ${term}/${index}`,
      );
    }
  }

  /**
   * Checks that the leaders of later terms have the entry that is now being committed. Acknowledgements may reach an
   * old leader after its successor was elected.
   */
  #laterLeadersHold({ id, commit, term }: Observation, seen: ObservedNodes): void {
    for (const [other, { observation, log }] of seen) {
      if (observation.role !== 'leader' || observation.term <= term || log.first > commit) continue;
      assertSafety(
        log.at(commit) === this.#terms.get(commit),
        'leader-completeness',
        () =>
          `${id} commits ${this.#terms.get(commit) ?? ''}/${commit} in term ${term}, which ${other} lacks, leader of term ${observation.term}`,
      );
    }
  }

  /** Checks that a majority still has the highest committed entry. For `node`, only its current log counts. */
  stillHeld(node: Observation, deciders: Configuration | null, seen: ObservedNodes): void {
    const index = this.highest;
    const term = this.#terms.get(index);
    const holds = (voter: string): boolean => {
      if (voter === node.id) return node.firstStored > index || node.termAt(index) === term;
      const log = seen.get(voter)?.log;
      return log !== undefined && (log.first > index || log.at(index) === term);
    };
    assertSafety(
      deciders === null || decides(deciders, holds),
      'still-held',
      () =>
        `${node.id} takes part with a log that ends at ${node.last}, and no majority has ${term ?? ''}/${index}`,
    );
  }

  /** Records that a node may have lost durable entries. */
  lost(id: string, before: ObservedNode | undefined): void {
    if (before !== undefined) this.#beforeLoss.set(id, [...(this.#beforeLoss.get(id) ?? []), before]);
    this.#held.delete(id);
  }

  /**
   * Checks that an entry which is committed and durable on a node stays on that node, even across restarts. Every later
   * leader has the entry, so no leader truncates it. If the log begins after the entry, the snapshot contains it.
   */
  staysDurable(node: Observation, log: ObservedLog): void {
    const held = this.#held.get(node.id) ?? 0;
    if (held > 0) {
      const isThere = log.first > held || log.at(held) === this.#terms.get(held);
      assertSafety(
        isThere,
        'committed-durable',
        () =>
          `${node.id} has lost ${this.#terms.get(held) ?? ''}/${held}, which is committed and was durable on it; its log now ends at ${node.last}`,
      );
    }
    // The node's entry at that index may differ from the committed entry. In that case, rely only on the node's own
    // commit index.
    const most = Math.min(node.durable, this.highest);
    if (most <= held) return;
    const sure = log.at(most) === this.#terms.get(most) ? most : Math.min(node.durable, node.commit);
    if (sure > held && log.at(sure) === this.#terms.get(sure)) this.#held.set(node.id, sure);
  }
}

/** Entries of earlier terms commit only along with one of the leader's own term (Raft §5.4.2, figure 8). */
function ofOwnTerm({ id, role, commit, term }: Observation, log: ObservedLog): void {
  assertSafety(
    log.at(commit) === term,
    'current-term-commit',
    () =>
      `${id}, ${role} in term ${term}, committed ${log.at(commit) ?? ''}/${commit} by counting who holds it`,
  );
}

/**
 * Whether a node has durably stored the entry at the leader's commit index. A node that is down keeps its durable
 * entries. A node whose log begins after the entry has it in its snapshot.
 */
function hasCommit(found: ObservedNode | undefined, { commit, term }: Observation): boolean {
  if (found === undefined) return false;
  return found.log.first > commit || (found.observation.durable >= commit && found.log.at(commit) === term);
}

/**
 * Checks that an entry which a node is the first to commit is durable on a quorum of the current configuration. Each voter in that
 * quorum stored the entry in this term. Every later leader has the entry too, so none of them can have
 * truncated it (Raft §5.4.3).
 */
function onQuorum(
  node: Observation,
  last: ObservedNode,
  log: ObservedLog,
  hasDurable: (voter: string) => boolean,
): void {
  const { id, commit, configuration, term } = node;
  const holds = (voter: string): boolean =>
    voter === id ? hasCommit({ observation: node, log }, node) : hasDurable(voter);
  // This commit may itself have activated the newest configuration. In that case, the quorum came from the previous
  // configuration.
  const candidates = [configuration, last.observation.configuration];
  // A follower may have received the beginning of a change after the leader announced the commit.
  if (node.role !== 'leader' && node.configurationIndex > commit && configuration.outgoing.length > 0)
    candidates.push({ ...configuration, voters: configuration.outgoing });
  const decided = candidates.some((deciders) => decides(deciders, holds));
  assertSafety(
    decided,
    'committed-on-quorum',
    () => `${id} committed ${term}/${commit}, which no majority has durable`,
  );
}
