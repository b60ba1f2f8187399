import type { Clock } from '../ports/clock.ts';
import type { Effect } from '../raft/effect.ts';
import type { Input } from '../raft/input.ts';
import type { AppendRejected, Message } from '../raft/message.ts';
import type { Raft } from '../raft/raft.ts';
import type { NodeId } from '../raft/types.ts';
import type { NodeOptions, NodeWarning } from './types.ts';

const REMEDY =
  'Remove the member and add it under a new id with `voters: []`, or use startReplica of @seaworthy/replica, which rejoins safely';
/**
 * The number of rejections that are needed as evidence of data loss. A few may just be old messages that the network
 * delayed or duplicated.
 */
const LEAST_REJECTIONS = 8;

interface Position {
  readonly term: number;
  readonly index: number;
}

/** A follower's rejections of entries that it had acknowledged. */
interface Rejections {
  readonly term: number;
  readonly match: number;
  readonly since: number;
  count: number;
  isReported: boolean;
}

/**
 * Guards against a member that rejoins under the same id with an empty or older disk. Raft assumes that this never
 * happens, because the vote of such a member can elect a leader that lacks committed entries (Raft §5.4.1). The guard
 * only reports problems and drops messages, and the protocol tolerates dropped messages at any time.
 *
 * A loss goes unnoticed if the node has an older copy of its disk, if the candidate's log is empty too, if the node has
 * forgotten its vote and votes again in the same term, or if the leader had not yet reported the lost entries as
 * committed.
 */
export class DataLossGuard {
  readonly #raft: Raft;
  readonly #clock: Clock;
  readonly #warn: (warning: NodeWarning) => void;
  readonly #voteWhenEmpty: boolean;
  readonly #electionMs: number;
  /** The highest commit index that a leader has reported, and that leader's term. */
  #commit = 0;
  #commitTerm = 0;
  /** The last term in which a leader relied on this node for entries that this node does not have. */
  #lostInTerm = 0;
  #conflictTerm = 0;
  #hasReportedEmpty = false;
  readonly #rejections = new Map<NodeId, Rejections>();

  constructor(
    raft: Raft,
    { clock, voteWhenEmpty }: Pick<NodeOptions<unknown>, 'clock' | 'voteWhenEmpty'>,
    warn: (warning: NodeWarning) => void,
    electionMs: number,
  ) {
    this.#raft = raft;
    this.#clock = clock;
    this.#warn = warn;
    this.#voteWhenEmpty = voteWhenEmpty ?? true;
    this.#electionMs = electionMs;
  }

  /**
   * Whether a message may reach the protocol. It is dropped if it could help to elect a node that lacks committed
   * entries. If no disk was lost, such a node cannot win anyway, so no legitimate election is prevented.
   */
  admits(from: NodeId, message: Message): boolean {
    if (message.type === 'pre-vote-response' || message.type === 'vote-response')
      return !message.granted || !this.#lacksCommitted(this.#last());
    if (message.type !== 'pre-vote-request' && message.type !== 'vote-request') return true;
    const last = this.#last();
    const { term, index } = message.last;
    // The protocol refuses such a candidate anyway, and its refusal tells the candidate the current term.
    if (term < last.term || (term === last.term && index < last.index)) return true;
    if (this.#lacksCommitted(last) && this.#lacksCommitted(message.last)) return false;
    if (this.#voteWhenEmpty || last.index > 0 || index === 0) return true;
    this.#reportEmpty(from, message.last, 'abstains until a leader has sent it entries');
    return false;
  }

  /** Inspects a step that the protocol has taken for signs of data loss. */
  look(input: Input, effects: readonly Effect[]): void {
    if (input.type !== 'receive' && input.type !== 'snapshot-offered') return;
    const { from } = input;
    const ignored = effects.find((effect) => effect.type === 'ignored')?.reason;
    if (ignored === 'conflicts_with_commit') this.#reportConflict(from);
    if (ignored !== undefined && ignored !== 'beyond_log') return;
    if (input.type === 'snapshot-offered') return this.#learn(input.term, input.meta.index);
    const { message } = input;
    if (message.type === 'append-request') this.#learn(message.term, message.commit);
    else if (message.type === 'append-accepted') this.#rejections.delete(from);
    else if (message.type === 'append-rejected') this.#noteRejection(from, message);
    else if (message.type === 'heartbeat-request' && ignored === 'beyond_log')
      this.#noteLoss(from, message.term, message.commit);
    else if (message.type === 'vote-request' && effects.some(({ type }) => type === 'voted')) {
      const { last, lost, configuration } = this.#raft.view();
      if (last === 0 && message.last.index > 0 && lost === null && configuration.voters.length > 0)
        this.#reportEmpty(from, message.last, 'voted for it, which `voteWhenEmpty: false` prevents');
    }
  }

  #last(): Position {
    const { last } = this.#raft.view();
    return { index: last, term: this.#raft.termAt(last) ?? 0 };
  }

  /**
   * Whether a log that ends at this position lacks committed entries. A log with an entry of a later term contains
   * everything that was committed in earlier terms (leader completeness, Raft §5.4.3).
   */
  #lacksCommitted({ term, index }: Position): boolean {
    return term < this.#lostInTerm || (term <= this.#commitTerm && index < this.#commit);
  }

  #learn(term: number, commit: number): void {
    if (commit <= this.#commit) return;
    this.#commit = commit;
    this.#commitTerm = term;
  }

  /**
   * A heartbeat's commit index never exceeds the index that its receiver has acknowledged. A commit index beyond the
   * end of this node's log therefore proves that entries were lost.
   */
  #noteLoss(leader: NodeId, term: number, commit: number): void {
    const { id, last, lost } = this.#raft.view();
    // The store has reported damage, and the protocol already restricts the vote in that case.
    if (lost !== null) return;
    this.#learn(term, commit);
    if (term <= this.#lostInTerm) return;
    this.#lostInTerm = term;
    const message =
      `${id} had acknowledged entries up to ${commit} to ${leader}, and its log ends at ${last}: its disk was emptied or ` +
      `rolled back. Until it restarts, it votes only for a node that has these entries. ${REMEDY}`;
    this.#warn({ type: 'warning', code: 'data_lost', message, node: id });
  }

  #noteRejection(peer: NodeId, { term, hint }: AppendRejected): void {
    const view = this.#raft.view();
    const match = view.peers.find(({ id }) => id === peer)?.match ?? 0;
    if (term !== view.term || hint.index >= match) return;
    const now = this.#clock.monotonicNow();
    let seen = this.#rejections.get(peer);
    if (seen?.term !== term || seen.match !== match) {
      seen = { term, match, since: now, count: 0, isReported: false };
      this.#rejections.set(peer, seen);
    }
    if (++seen.count < LEAST_REJECTIONS || now - seen.since < this.#electionMs || seen.isReported) return;
    seen.isReported = true;
    const message =
      `${peer} had acknowledged entries up to ${match}, but now has entries only up to ${hint.index}: its disk was emptied, ` +
      `rolled back or damaged. ${REMEDY}`;
    this.#warn({ type: 'warning', code: 'data_lost', message, node: peer });
  }

  #reportEmpty(candidate: NodeId, { index }: Position, action: string): void {
    if (this.#hasReportedEmpty) return;
    this.#hasReportedEmpty = true;
    const { id } = this.#raft.view();
    const message =
      `${id} has an empty log, was asked for its vote by ${candidate}, whose log ends at ${index}, and ${action}. ` +
      `If ${id} has run before, its disk was lost, and its vote can lose acknowledged writes. ${REMEDY}`;
    this.#warn({ type: 'warning', code: 'empty_voter', message, node: id });
  }

  #reportConflict(leader: NodeId): void {
    const { id, term } = this.#raft.view();
    if (term === this.#conflictTerm) return;
    this.#conflictTerm = term;
    const message =
      `the log of the leader ${leader} contradicts what ${id} has committed: a member voted after it lost its disk, or two ` +
      `clusters were mixed. Keep a copy of the data of ${id}, which may hold acknowledged writes that the others lack`;
    this.#warn({ type: 'warning', code: 'history_conflict', message, node: leader });
  }
}
