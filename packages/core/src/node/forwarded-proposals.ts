import { RaftError } from '../errors.ts';
import { logIndex, type Entry, type LogIndex, type LogPosition, type Term } from '../raft/types.ts';
import type { SettleProposal } from './pending-proposals.ts';

interface Asked<Result> {
  readonly settles: readonly SettleProposal<Result>[];
  /**
   * The index that this node had applied when it forwarded the commands. The leader can append the commands only after
   * that index.
   */
  readonly behind: LogIndex;
}

interface Expected<Result> {
  readonly term: Term;
  readonly settle: SettleProposal<Result>;
}

/**
 * The callers whose commands this node has forwarded to the leader. Each waits first to learn its command's index, and
 * then for the local state machine to apply that index.
 */
export class ForwardedProposals<Result> {
  readonly #asked = new Map<number, Asked<Result>>();
  readonly #expected = new Map<number, Expected<Result>>();
  /**
   * The entries applied since the oldest unanswered forward, because the leader's answer may arrive later than the
   * entry itself. An answer is awaited for a few election timeouts at most, which bounds the size of this map.
   */
  readonly #recent = new Map<number, { readonly term: Term; readonly result: Result }>();
  #applied = logIndex(0);

  asked(id: number, settles: readonly SettleProposal<Result>[]): void {
    this.#asked.set(id, { settles, behind: this.#applied });
  }

  /** Records that the leader appended the commands of request `id` as entries of `term`, starting at index `first`. */
  appended(id: number, first: LogIndex, term: Term, applied: LogIndex): void {
    for (const [offset, settle] of this.#take(id).entries()) {
      const index = (first + offset) as LogIndex;
      const recent = this.#recent.get(index);
      if (index > applied) this.#expect(index, { term, settle });
      else if (recent === undefined) settle({ ok: false, error: unknownOutcome() });
      else settle(recent.term === term ? { ok: true, index, result: recent.result } : superseded());
    }
    this.#forgetRecent();
  }

  refused(id: number, error: RaftError): void {
    for (const settle of this.#take(id)) settle({ ok: false, error });
    this.#forgetRecent();
  }

  unknown(id: number): void {
    this.refused(id, unknownOutcome());
  }

  applied({ index, term }: Entry, result: Result): void {
    this.#applied = index;
    if (this.#asked.size > 0) this.#recent.set(index, { term, result });
    const expected = this.#expected.get(index);
    if (expected === undefined) return;
    this.#expected.delete(index);
    expected.settle(expected.term === term ? { ok: true, index, result } : superseded());
  }

  /**
   * Call this when everything up to `last` has been applied. It fails each caller that still waits for an entry up to
   * `last`. It also fails each caller that waits for an entry with a later index but an earlier term than `last`. No
   * future leader can hold such an entry, because terms never decrease along a log, and every future leader holds
   * `last` (Raft §5.4).
   */
  passed(last: LogPosition, bySnapshot: boolean): void {
    this.#applied = last.index;
    for (const [index, { term, settle }] of this.#expected) {
      if (index > last.index && term >= last.term) continue;
      this.#expected.delete(index);
      const mayBeIn = bySnapshot && index <= last.index;
      settle(mayBeIn ? { ok: false, error: unknownOutcome() } : superseded());
    }
  }

  /** Fails all waiting proposals. */
  abandon(reason: string): void {
    const error = new RaftError('outcome_unknown', reason);
    const settles = [
      ...[...this.#asked.values()].flatMap(({ settles }) => settles),
      ...[...this.#expected.values()].map(({ settle }) => settle),
    ];
    this.#asked.clear();
    this.#expected.clear();
    this.#recent.clear();
    for (const settle of settles) settle({ ok: false, error });
  }

  #expect(index: LogIndex, expected: Expected<Result>): void {
    // An earlier leader may have given the same index to another command. The outcome of that command is unknown,
    // because a later leader could still commit it.
    const earlier = this.#expected.get(index);
    this.#expected.set(index, expected);
    earlier?.settle({ ok: false, error: unknownOutcome() });
  }

  #take(id: number): readonly SettleProposal<Result>[] {
    const settles = this.#asked.get(id)?.settles ?? [];
    this.#asked.delete(id);
    return settles;
  }

  #forgetRecent(): void {
    const [oldest] = this.#asked.values();
    for (const index of this.#recent.keys()) {
      if (oldest !== undefined && index > oldest.behind) return;
      this.#recent.delete(index);
    }
  }
}

function unknownOutcome(): RaftError {
  return new RaftError('outcome_unknown', 'the command was forwarded to the leader, but no answer arrived');
}

function superseded(): { readonly ok: false; readonly error: RaftError } {
  const message = 'another entry replaced the command, which was never applied';
  return { ok: false, error: new RaftError('not_leader', message) };
}
