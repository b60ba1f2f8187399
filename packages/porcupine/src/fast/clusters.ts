import type { CellInput, CellOutput } from '../values/cell.ts';
import type { Operation } from '../operation.ts';
import type { Slab } from '../slab.ts';

export type CellOperation = Operation<CellInput, CellOutput>;

/** Stands for a missing position or cluster. */
export const NONE = -1;

/**
 * Groups the operations on a register by value, given that every value is written once. A *cluster* consists of the
 * write of a value and all operations that saw that value. Cluster 0 belongs to the absent value, and each other
 * cluster to a written value.
 *
 * A compare-and-set sees one value and writes another, so its cluster must directly follow the cluster of the value
 * that it saw. Clusters that are linked in this way form a *chain*.
 */
export class Clusters {
  readonly operations: readonly CellOperation[];
  readonly count: number;
  /** For each cluster, the position of the operation that writes its value. */
  readonly writer: Int32Array;
  /**
   * For each cluster, `previous` is the cluster whose value its writer must have seen, and `next` is the cluster whose
   * writer must have seen its value.
   */
  readonly previous: Int32Array;
  readonly next: Int32Array;
  /** Whether the register certainly held the value at some time. */
  readonly isLive: Uint8Array;
  /**
   * For each cluster, the earliest return and the latest call among its operations, and the positions of those two
   * operations.
   */
  readonly firstReturn: Float64Array;
  readonly lastCall: Float64Array;
  readonly firstReturning: Int32Array;
  readonly lastCalled: Int32Array;

  /** The number of slab words that are needed for up to `clusters` clusters. */
  static wordsFor(clusters: number): number {
    return Math.ceil(clusters * 9.25) + 2;
  }

  /** @param writers positions of the operations that write a value. */
  constructor(operations: readonly CellOperation[], writers: Int32Array, slab: Slab) {
    this.operations = operations;
    this.count = writers.length + 1;
    this.writer = slab.ints(this.count).fill(NONE, 0, 1);
    this.writer.set(writers, 1);
    this.previous = slab.ints(this.count).fill(NONE);
    this.next = slab.ints(this.count).fill(NONE);
    this.isLive = slab.flags(this.count).fill(1, 0, 1);
    this.firstReturn = slab.doubles(this.count).fill(-Infinity, 0, 1);
    this.lastCall = slab.doubles(this.count).fill(-Infinity, 0, 1);
    this.firstReturning = slab.ints(this.count);
    this.firstReturning.set(this.writer);
    this.lastCalled = slab.ints(this.count);
    this.lastCalled.set(this.writer);
    for (let cluster = 1; cluster < this.count; cluster++) {
      const { call, return: end } = operations[this.writer[cluster]!]!;
      this.firstReturn[cluster] = end;
      this.lastCall[cluster] = call;
      if (end !== Infinity) this.isLive[cluster] = 1;
    }
  }

  /** Adds a completed operation that saw the value. */
  include(cluster: number, position: number): void {
    const { call, return: end } = this.operations[position]!;
    this.isLive[cluster] = 1;
    if (end < this.firstReturn[cluster]!) {
      this.firstReturn[cluster] = end;
      this.firstReturning[cluster] = position;
    }
    if (call > this.lastCall[cluster]!) {
      this.lastCall[cluster] = call;
      this.lastCalled[cluster] = position;
    }
  }

  /**
   * The operations that prove when two clusters of one chain held their values. These are the first operation to return
   * in the cluster `returning`, the last operation to be called in the cluster `called`, and the operations that link
   * the two clusters. No other operation can replace them, because every value is written only once.
   */
  witness(returning: number, called: number): CellOperation[] {
    const first = this.#isBefore(returning, called) ? returning : called;
    const last = first === returning ? called : returning;
    const positions = [this.firstReturning[returning]!, this.lastCalled[called]!, ...this.evidence(last)];
    for (let cluster = last; cluster !== first; cluster = this.previous[cluster]!) {
      positions.push(this.writer[cluster]!);
    }
    const isRest = (position: number) => position !== NONE && position !== this.writer[first];
    return [...this.write(first), ...this.find(positions.filter(isRest))];
  }

  /**
   * The positions of operations that prove that the value of a live cluster was written. The absent value needs none. A
   * write of unknown outcome took effect if its value was seen, or if a value that a compare-and-set wrote over it was
   * seen.
   */
  evidence(cluster: number): number[] {
    if (cluster === 0) return [];
    const positions = [this.writer[cluster]!];
    if (this.operations[this.writer[cluster]!]!.return !== Infinity) return positions;
    for (; this.firstReturn[cluster] === Infinity; positions.push(this.writer[cluster]!)) {
      cluster = this.next[cluster]!;
    }
    return [...positions, this.firstReturning[cluster]!];
  }

  /**
   * The operation that wrote the cluster's value. A compare-and-set is turned into a plain write, so that the value
   * that it expected does not matter.
   */
  write(cluster: number): CellOperation[] {
    const operation = this.operations[this.writer[cluster]!];
    if (operation === undefined) return [];
    const { input, output } = operation;
    if (input.f !== 'cas') return [operation];
    const write: CellInput = { f: 'write', key: input.key, value: input.value };
    return [{ ...operation, input: write, output: output === undefined ? undefined : null }];
  }

  /** The operations at these positions, each once. */
  find(positions: readonly number[]): CellOperation[] {
    return [...new Set(positions)].map((position) => this.operations[position]!);
  }

  #isBefore(a: number, b: number): boolean {
    let cluster = a;
    while (cluster !== NONE && cluster !== b) cluster = this.next[cluster]!;
    return cluster === b;
  }
}
