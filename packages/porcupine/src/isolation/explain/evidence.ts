import { causalPath } from '../cycles/causal-path.ts';
import { orderEdge } from '../cycles/edge.ts';
import type { Edge } from '../cycles/edge.ts';
import type { Scalar, Transaction } from '../transaction.ts';
import type { Analysis } from '../versions/analysis.ts';
import { Reason } from '../versions/version-order.ts';
import type { Fact } from '../versions/version-order.ts';

/** An edge that is expressed only in terms of the history: transactions, keys and values. */
export type Evidence = { readonly from: Transaction; readonly to: Transaction } & (
  | { readonly type: 'process' }
  | { readonly type: 'realtime' }
  | { readonly type: 'wr'; readonly key: Scalar; readonly value: Scalar }
  | ({ readonly type: 'ww' | 'rw' | 'conflict' } & VersionPair)
);

/** The fact that one value of a key precedes another. */
export interface VersionPair {
  readonly key: Scalar;
  /** `null` for the initial state of a key that starts empty. */
  readonly earlier: Scalar | null;
  readonly later: Scalar;
  readonly because: Because;
}

export type Because =
  | { readonly kind: 'initial'; readonly value: Scalar | null }
  /** The source of the edge read a list without the later value. */
  | { readonly kind: 'missing' }
  | { readonly kind: 'listed' | 'unread'; readonly reader: Transaction }
  | { readonly kind: 'commit-order'; readonly first: Transaction; readonly second: Transaction }
  /**
   * `first` wrote or read the earlier value, and `second` wrote or read the later value. The path leads from `first` to
   * `second`.
   */
  | {
      readonly kind: 'path';
      readonly first: Transaction;
      readonly path: readonly Evidence[];
      readonly second: Transaction;
    };

/** Converts edges from their numeric form to transactions, keys and values, and collects the transactions involved. */
export class EvidenceCollector {
  /** The collected transactions by row, in the order in which they were requested. */
  readonly transactions = new Map<number, Transaction>();
  readonly #analysis: Analysis;

  constructor(analysis: Analysis) {
    this.#analysis = analysis;
  }

  at(row: number): Transaction {
    const transaction = this.transactions.get(row) ?? this.#analysis.table.at(row);
    this.transactions.set(row, transaction);
    return transaction;
  }

  /** The transaction, key and value of a write. */
  writeAt(step: number): { readonly writer: Transaction; readonly key: Scalar; readonly value: Scalar } {
    const { table } = this.#analysis;
    const key = table.keys[table.key.data[step]!]!;
    return { writer: this.at(table.row.data[step]!), key, value: table.value[step]! };
  }

  of(edge: Edge): Evidence {
    const ends = { from: this.at(edge.from), to: this.at(edge.to) };
    if (edge.type === 'wr') {
      const { key, value } = this.writeAt(edge.version);
      return { ...ends, type: 'wr', key, value };
    }
    if (!('fact' in edge)) return { ...ends, type: edge.type };
    const { table, writes, lists } = this.#analysis;
    const { key, value: later } = this.writeAt(edge.fact.later);
    const earlier = writes.isInitial(edge.fact.earlier) ? table.initial : table.value[edge.fact.earlier]!;
    const because: Because =
      lists !== undefined && edge.type !== 'ww' ? { kind: 'missing' } : this.#because(edge.fact);
    return { ...ends, type: edge.type, key, earlier, later, because };
  }

  #because(fact: Fact): Because {
    const { reason, first, second } = fact;
    if (reason === Reason.initial) return { kind: 'initial', value: this.#analysis.table.initial };
    if (reason === Reason.listed || reason === Reason.unread)
      return { kind: reason === Reason.listed ? 'listed' : 'unread', reader: this.at(first) };
    const witnesses = { first: this.at(first), second: this.at(second) };
    if (reason === Reason.commitOrder) return { kind: 'commit-order', ...witnesses };
    return { kind: 'path', ...witnesses, path: this.#pathOf(fact).map((edge) => this.of(edge)) };
  }

  #pathOf({ reason, first, second }: Fact): Edge[] {
    if (reason === Reason.readFirst) return [];
    if (reason === Reason.writtenLater || reason === Reason.readLater)
      return [orderEdge('realtime', first, second)];
    if (reason === Reason.writtenLaterInSession || reason === Reason.readLaterInSession)
      return [orderEdge('process', first, second)];
    return causalPath(this.#analysis, first, second);
  }
}
