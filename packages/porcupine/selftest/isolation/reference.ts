import { Base, impliesLevel, ISOLATION_LEVELS, Order, partsOf } from '../../src/isolation/levels.ts';
import type { IsolationLevel, Level } from '../../src/isolation/levels.ts';
import type { Recorded, RecordedHistory } from './recorded.ts';

// This reference defines the isolation levels by trying every execution. An execution is a choice of which `info`
// transactions committed, together with a commit order. Nothing here uses dependencies or cycles. Sets of transactions
// are bit masks. The state of a key is a string such as "1,2,", so that a prefix of a list corresponds to a prefix of
// its string.

interface Read {
  readonly key: number;
  readonly values: readonly number[];
  /**
   * The state that the read found, without its transaction's own writes. Undefined for a register that the transaction
   * had already overwritten.
   */
  readonly found: string | undefined;
}

interface Facts {
  readonly outcome: Recorded['outcome'];
  readonly reads: readonly Read[];
  /** For each key, all of the transaction's appends, or its last write. */
  readonly writes: ReadonlyMap<number, string>;
  /** For each {@link Order}, the transactions that this transaction must follow. */
  readonly follows: readonly [number, number, number];
  /** The transactions that write the same keys and that, according to the database, committed earlier. */
  readonly reportedEarlier: number;
}

/** A transaction in the commit order. */
interface Commit {
  readonly transaction: number;
  /** The state of each key after this commit. */
  readonly state: readonly string[];
  /** The transactions that causally precede this transaction, through reads and sessions. */
  readonly causes: number;
}

/** Decides whether any execution at a given level can produce a small history. */
export class Reference {
  readonly #history: RecordedHistory;
  readonly #isList: boolean;
  readonly #facts: Facts[];
  /** For each key and value, the transaction that tried to write that value. */
  readonly #writers: number[][] = [];
  /** Whether a read is wrong at every level. */
  #hasImpossibleRead = false;

  constructor(history: RecordedHistory) {
    this.#history = history;
    this.#isList = history.model === 'list-append';
    for (const [number, { steps }] of history.transactions.entries()) {
      for (const { isWrite, key, values } of steps) {
        const writers = (this.#writers[key] ??= []);
        if (isWrite) writers[values[0]!] = number;
      }
    }
    this.#facts = history.transactions.map((transaction) => this.#factsOf(transaction));
  }

  /** The levels that allow the history. One search often settles several, since levels imply each other. */
  levels(): Set<IsolationLevel> {
    const known = new Map<IsolationLevel, boolean>();
    for (const level of ['strict-serializable', ...ISOLATION_LEVELS] as const) {
      if (known.has(level)) continue;
      const allows = this.allows(level);
      for (const other of ISOLATION_LEVELS)
        if (allows ? impliesLevel(level, other) : impliesLevel(other, level)) known.set(other, allows);
    }
    return new Set(ISOLATION_LEVELS.filter((level) => known.get(level)));
  }

  allows(level: IsolationLevel): boolean {
    if (this.#hasImpossibleRead) return false;
    const ok = this.#those(({ outcome }) => outcome === 'ok');
    const info = this.#those(({ outcome }) => outcome === 'info');
    for (let chosen = info; ; chosen = (chosen - 1) & info) {
      if (this.#hasOrder(partsOf(level), ok | chosen)) return true;
      if (chosen === 0) return false;
    }
  }

  #hasOrder(level: Level, committed: number): boolean {
    const lists = this.#isList ? this.#facts.flatMap(({ reads }) => reads) : [];
    const prefixes = lists.map(({ key, values }) => ({
      key,
      text: textOf(values.filter((value) => has(committed, this.#writers[key]![value]!))),
    }));
    // The first entry stands for the initial state.
    const order: Commit[] = [{ transaction: 31, state: Array.from(this.#writers, () => ''), causes: 0 }];
    const extend = (rest: number): boolean => {
      const { state: before } = order.at(-1)!;
      if (rest === 0) return prefixes.every(({ key, text }) => before[key]!.startsWith(text));
      for (const [transaction, facts] of this.#facts.entries()) {
        if (!has(rest, transaction) || ((facts.follows[level.order] | facts.reportedEarlier) & rest) !== 0)
          continue;
        const causes = this.#readsIn(order, facts, level);
        if (causes === undefined) continue;
        const state = [...before];
        for (const [key, text] of facts.writes) state[key] = this.#isList ? state[key] + text : text;
        if (!prefixes.every(({ key, text }) => text.startsWith(state[key]!) || state[key]!.startsWith(text)))
          continue;
        order.push({ transaction, state, causes });
        if (extend(rest & ~(1 << transaction))) return true;
        order.pop();
      }
      return false;
    };
    return extend(committed);
  }

  /**
   * Checks whether the level allows the transaction to commit next, given its reads. If so, returns the transactions
   * that causally precede it, as far as the level needs them. Returns undefined otherwise.
   */
  #readsIn(order: readonly Commit[], facts: Facts, level: Level): number | undefined {
    if (level.base === Base.readUncommitted) return 0;
    if (level.base >= Base.snapshotIsolation) return this.#hasSnapshot(order, facts, level) ? 0 : undefined;
    const reads = facts.reads.filter(({ found }) => found !== undefined);
    // A state of a key first appears at the commit that wrote it.
    const sources = reads.map(({ key, found }) => order.findIndex(({ state }) => state[key] === found));
    if (sources.includes(-1)) return undefined;
    if (level.base === Base.readCommitted) return 0;
    if (reads.some((a) => reads.some((b) => a.key === b.key && a.found !== b.found))) return undefined;
    let causes = 0;
    for (const [at, commit] of order.entries()) {
      const isCausal = level.base === Base.causal;
      if (sources.includes(at) || (isCausal && has(facts.follows[Order.session], commit.transaction)))
        causes |= (1 << commit.transaction) | (isCausal ? commit.causes : 0);
    }
    const missesCause = reads.some(({ key }, read) =>
      order.some(
        ({ transaction }, at) =>
          at > sources[read]! && has(causes, transaction) && this.#facts[transaction]!.writes.has(key),
      ),
    );
    return missesCause ? undefined : causes;
  }

  /**
   * Whether some snapshot explains all of the transaction's reads. The search moves the transaction's start back from
   * its commit, past every transaction that is allowed to overlap with it.
   */
  #hasSnapshot(order: readonly Commit[], { reads, writes, follows }: Facts, level: Level): boolean {
    for (let at = order.length - 1; ; at--) {
      const { transaction, state } = order[at]!;
      if (reads.every(({ key, found }) => found === undefined || found === state[key])) return true;
      if (at === 0 || level.base > Base.snapshotIsolation || has(follows[level.order], transaction))
        return false;
      for (const key of writes.keys()) if (this.#facts[transaction]!.writes.has(key)) return false;
    }
  }

  #factsOf(transaction: Recorded): Facts {
    const { detail, hasCommitOrder } = this.#history;
    const { outcome, commit = NaN } = transaction;
    const reads: Read[] = [];
    const writes = new Map<number, string>();
    for (const { isWrite, key, values } of transaction.steps) {
      const own = writes.get(key) ?? '';
      const text = textOf(values);
      if (isWrite) writes.set(key, this.#isList ? own + text : text);
      if (isWrite || outcome !== 'ok') continue;
      const isGarbage = values.some((value) => this.#writers[key]![value] === undefined);
      const endsWithOwn = own === '' || `,${text}`.endsWith(`,${own}`);
      if (isGarbage || !endsWithOwn || new Set(values).size < values.length) this.#hasImpossibleRead = true;
      const found = this.#isList || own === '' ? text.slice(0, text.length - own.length) : undefined;
      reads.push({ key, values, found });
    }
    const earlier = this.#those((other) => other.outcome === 'ok' && other.return < transaction.call);
    const session =
      detail === 'completions' ? 0 : earlier & this.#those(({ process }) => process === transaction.process);
    const reportedEarlier = this.#those(
      (other) =>
        other.outcome === 'ok' &&
        (other.commit ?? NaN) < commit &&
        other.steps.some(({ isWrite, key }) => isWrite && writes.has(key)),
    );
    return {
      outcome,
      reads,
      writes,
      follows: [0, session, detail === 'invocations' ? earlier : session],
      reportedEarlier: hasCommitOrder && outcome === 'ok' ? reportedEarlier : 0,
    };
  }

  #those(matches: (transaction: Recorded) => boolean): number {
    return this.#history.transactions.reduce(
      (set, each, number) => (matches(each) ? set | (1 << number) : set),
      0,
    );
  }
}

function has(set: number, transaction: number): boolean {
  return (set & (1 << transaction)) !== 0;
}

function textOf(values: readonly number[]): string {
  return values.length === 0 ? '' : `${values.join()},`;
}
