import { groupBy } from '../groups.ts';
import type { Groups } from '../groups.ts';
import { Base, Order } from '../levels.ts';
import { NONE, Outcome } from '../transaction-table.ts';
import type { Analysis } from '../versions/analysis.ts';
import { LEVEL_OF_REASON, Reason } from '../versions/version-order.ts';
import { GraphBuilder } from './graph.ts';
import type { Subgraph } from './graph.ts';
import { Kind, labelOf } from './labels.ts';

const WR = labelOf(Kind.wr, Base.readCommitted, Order.none);
const READER = labelOf(Kind.reader, Base.readCommitted, Order.none);
const PROCESS = labelOf(Kind.process, Base.readUncommitted, Order.session);
const REALTIME = labelOf(Kind.realtime, Base.readUncommitted, Order.realtime);

/**
 * Builds the dependency graph of the committed transactions (Adya 1999). The first nodes are the rows of the
 * transactions, and extra nodes follow them. Where each of many transactions precedes each of many others, the edges go
 * through an extra node, which keeps the number of edges linear.
 */
export function buildDependencyGraph(analysis: Analysis): Subgraph & { readonly dependencies: number } {
  return new DependencyGraphBuilder(analysis).build();
}

class DependencyGraphBuilder {
  readonly #analysis: Analysis;
  readonly #edges: GraphBuilder;
  /** For each version, the facts that name a later version. */
  readonly #successors: Groups;
  #size: number;
  #dependencies = 0;

  constructor(analysis: Analysis) {
    const { table, order, writes, readers } = analysis;
    this.#analysis = analysis;
    this.#edges = new GraphBuilder(4 * table.length + 2 * readers.items.length + 2 * order.earlier.length);
    this.#successors = groupBy(order.earlier.view(), writes.versions);
    this.#size = table.length;
  }

  build(): Subgraph & { readonly dependencies: number } {
    const { table, writes } = this.#analysis;
    // If several edges connect the same transactions, an example shows the first of them. The kinds that are easiest to
    // follow are therefore added first.
    this.#addReads();
    this.#addSessionsAndRealTime();
    this.#addWrites();
    const { start } = this.#successors;
    for (let version = 0; version < writes.versions; version++)
      if (start[version + 1]! > start[version]!) this.#addAntiDependencies(version);
    const row = new Int32Array(this.#size).fill(NONE);
    for (let node = 0; node < table.length; node++) row[node] = node;
    return { ...this.#edges.build(this.#size), row, dependencies: this.#dependencies };
  }

  #addReads(): void {
    const { accesses, writes } = this.#analysis;
    for (let access = 0; access < accesses.length; access++) {
      const version = accesses.read[access]!;
      if (version !== NONE && !writes.isInitial(version))
        this.#addDependency(writes.writerOf(version), accesses.row[access]!, WR, version);
    }
    for (const { row, version } of accesses.otherReads)
      this.#addDependency(writes.writerOf(version), row, WR, version);
  }

  /**
   * Adds the session and real-time edges. For real time, each `ok` transaction has an edge to an extra node that
   * represents its completion, and each completion node has an edge to the next completion node.
   */
  #addSessionsAndRealTime(): void {
    const { table, writes, precedence } = this.#analysis;
    const completions = this.#size;
    this.#size += table.length;
    let last = NONE;
    for (let row = 0; row < table.length; row++) {
      if (writes.isCommitted[row] === 0) continue;
      if (precedence.inSession[row] !== NONE) this.#edges.add(precedence.inSession[row]!, row, PROCESS, NONE);
      if (precedence.inTime[row] !== NONE)
        this.#edges.add(completions + precedence.inTime[row]!, row, REALTIME, NONE);
      if (table.outcome.data[row] !== Outcome.ok) continue;
      this.#edges.add(row, completions + row, REALTIME, NONE);
      if (last !== NONE) this.#edges.add(completions + last, completions + row, REALTIME, NONE);
      last = row;
    }
  }

  #addWrites(): void {
    const { table, writes, order } = this.#analysis;
    const outcome = table.outcome.data;
    for (let fact = 0; fact < order.earlier.length; fact++) {
      const from = writes.writerOf(order.earlier.data[fact]!);
      if (from === NONE) continue;
      const to = this.#writerAfter(fact);
      // Only at read committed and above does reading a write prove that the writer committed.
      const isKnown = outcome[from] === Outcome.ok && outcome[to] === Outcome.ok;
      const label = this.#labelOf(fact, Kind.ww, isKnown ? Base.readUncommitted : Base.readCommitted);
      this.#addDependency(from, to, label, fact);
    }
  }

  #addAntiDependencies(version: number): void {
    const { accesses, readers } = this.#analysis;
    const successors = this.#successors.start[version + 1]! - this.#successors.start[version]!;
    const count = readers.start[version + 1]! - readers.start[version]!;
    let shared = NONE;
    let hasUpdate = false;
    for (let at = readers.start[version]!; at < readers.start[version + 1]!; at++) {
      const reader = accesses.row[readers.items[at]!]!;
      if (accesses.write[readers.items[at]!] !== NONE) {
        // A reader that also writes the key gets direct edges, because it would reach itself through the extra node. A
        // second such reader is a lost update, which decides the verdict, so the edges of that reader are not needed.
        if (!hasUpdate || successors === 1) this.#addSuccessors(reader, version, true);
        hasUpdate = true;
      } else if (count * successors <= 2 * (count + successors)) {
        this.#addSuccessors(reader, version, false);
      } else {
        if (shared === NONE) this.#addSuccessors((shared = this.#size++), version, false);
        this.#edges.add(reader, shared, READER, NONE);
      }
    }
  }

  #addSuccessors(reader: number, version: number, isUpdate: boolean): void {
    const { order, lists } = this.#analysis;
    const { start, items } = this.#successors;
    for (let at = start[version]!; at < start[version + 1]!; at++) {
      const fact = items[at]!;
      const writer = this.#writerAfter(fact);
      // For a list, the read itself shows which appends its reader missed.
      if (writer === reader || (lists !== undefined && order.reason.data[fact] === Reason.commitOrder))
        continue;
      if (isUpdate && order.reason.data[fact] !== Reason.listed && this.#hasRead(writer, version)) continue;
      this.#addDependency(reader, writer, this.#labelOf(fact, Kind.rw, Base.readCommitted), fact);
      if (isUpdate)
        this.#edges.add(reader, writer, this.#labelOf(fact, Kind.conflict, Base.snapshotIsolation), fact);
    }
  }

  /**
   * Whether the transaction read this version. It is used to omit the `rw` edges between the two transactions of a lost
   * update, which would look like write skew.
   */
  #hasRead(row: number, version: number): boolean {
    const { accesses, writes } = this.#analysis;
    return accesses.read[accesses.find(row, writes.keyOf(version))] === version;
  }

  #addDependency(from: number, to: number, label: number, cause: number): void {
    this.#dependencies++;
    this.#edges.add(from, to, label, cause);
  }

  #writerAfter(fact: number): number {
    return this.#analysis.writes.writerOf(this.#analysis.order.later.data[fact]!);
  }

  #labelOf(fact: number, kind: Kind, least: Base): number {
    const { base, order } = LEVEL_OF_REASON[this.#analysis.order.reason.data[fact] as Reason];
    return labelOf(kind, base > least ? base : least, order);
  }
}
