import { isRefused } from '../values/cell.ts';
import type { CellInput, CellOutput, Value } from '../values/cell.ts';
import { isOptional } from '../operation.ts';
import { Slab } from '../slab.ts';
import { recycle, zeroed } from '../spare-buffers.ts';
import { buildChains, chainsWordsFor } from './chains.ts';
import type { Chains } from './chains.ts';
import { Clusters, NONE } from './clusters.ts';
import type { CellOperation } from './clusters.ts';
import { inStrides } from './fast-path.ts';
import type { FastOutcome, FastPath } from './fast-path.ts';
import { sortByCall } from './sort.ts';
import { ValueIndex } from './value-index.ts';
import { orderZones, zonesWordsFor } from './zones.ts';

type Outcome = FastOutcome<CellInput, CellOutput>;

/**
 * The fast path for registers to which every value is written at most once (Gibbons and Korach 1997). It supports
 * successful compare-and-sets and unknown outcomes. See packages/porcupine/proofs/fast-paths.md.
 *
 * It does not apply to histories with appends or deletes, or with refused compare-and-sets that do not report the
 * current value.
 */
export const uniqueWrites = uniqueWritesAfter(null);

/** Like {@link uniqueWrites}, for registers with an initial value, which counts as written before everything else. */
export function uniqueWritesAfter(initial: Value | null): FastPath<CellInput, CellOutput> {
  return {
    method: 'unique-writes',
    bytesPerOperation: 128,
    *decide(operations) {
      const words = zeroed(wordsFor(operations.length));
      try {
        return yield* decide(operations, initial, new Slab(words));
      } finally {
        recycle(words);
      }
    },
  };
}

/**
 * The size of the slab that holds all tables. Separate arrays would repeatedly trigger the garbage collector, which
 * traverses the whole history each time, so the time would grow with the square of the number of operations.
 */
function wordsFor(operations: number): number {
  const clusters = operations + 1;
  return (
    ValueIndex.wordsFor(operations) +
    operations +
    Clusters.wordsFor(clusters) +
    chainsWordsFor(clusters) +
    zonesWordsFor(clusters) +
    sightingsWordsFor(operations, clusters)
  );
}

function* decide(
  operations: readonly CellOperation[],
  initial: Value | null,
  slab: Slab,
): Generator<void, Outcome | undefined> {
  const values = new ValueIndex(operations.length, slab);
  const writers = slab.ints(operations.length);
  const isOther = yield* inStrides(operations.length, (from, to) =>
    findWriters(operations, values, writers, from, to),
  );
  if (isOther === true || (initial !== null && values.get(initial) !== NONE)) return undefined;
  yield;
  const unique = new UniqueWrites(operations, initial, values, writers.subarray(0, values.size), slab);
  return yield* unique.decide();
}

/** Collects the positions of the operations that write. Returns `true` if the fast path does not apply. */
function findWriters(
  operations: readonly CellOperation[],
  values: ValueIndex,
  writers: Int32Array,
  from: number,
  to: number,
): true | undefined {
  for (let position = from; position < to; position++) {
    const operation = operations[position]!;
    const { input } = operation;
    if (!isUnderstood(operation)) return true;
    if (!isWriter(operation)) continue;
    writers[values.size] = position;
    if (!values.add((input as { value: Value }).value)) return true;
  }
  return undefined;
}

function isUnderstood(operation: CellOperation): boolean {
  const { input, output } = operation;
  switch (input.f) {
    case 'read':
      return output !== undefined || isOptional(operation);
    case 'write':
      // NaN is not equal to itself.
      return input.value === input.value;
    case 'cas':
      return (output !== undefined && output !== false) || isOptional(operation);
    case 'append':
    case 'delete':
      return false;
  }
}

/** Whether the operation, if it takes effect, replaces the current value. */
function isWriter({ input, output }: CellOperation): boolean {
  return input.f === 'write' || (input.f === 'cas' && !isRefused(output) && input.expected !== input.value);
}

/**
 * The value that the operation certainly saw. Returns undefined for an operation that writes, even if it saw a value
 * before writing.
 */
function sightOf(operation: CellOperation): Value | null | undefined {
  const { input, output } = operation;
  if (isOptional(operation) || isWriter(operation) || input.f === 'write') return undefined;
  if (input.f === 'read') return output as Value | null;
  if (input.f !== 'cas') return undefined;
  return isRefused(output) && output !== false ? output.current : input.expected;
}

/** Whether a compare-and-set was refused although it found the value that it expected. */
function isContradiction({ input, output }: CellOperation): boolean {
  return input.f === 'cas' && isRefused(output) && output !== false && output.current === input.expected;
}

class UniqueWrites {
  readonly #operations: readonly CellOperation[];
  readonly #initial: Value | null;
  readonly #values: ValueIndex;
  readonly #slab: Slab;
  readonly #clusters: Clusters;
  /** For each operation, the cluster of the value that it saw. */
  readonly #seen: Int32Array;

  constructor(
    operations: readonly CellOperation[],
    initial: Value | null,
    values: ValueIndex,
    writers: Int32Array,
    slab: Slab,
  ) {
    this.#operations = operations;
    this.#initial = initial;
    this.#values = values;
    this.#slab = slab;
    this.#clusters = new Clusters(operations, writers, slab);
    this.#seen = slab.ints(operations.length).fill(NONE);
  }

  *decide(): Generator<void, Outcome> {
    const misfit = yield* inStrides(this.#operations.length, (from, to) => this.#include(from, to));
    const witness = misfit ?? this.#link();
    if (witness !== undefined) return { verdict: 'invalid', witness };
    yield;
    const built = buildChains(this.#clusters, this.#slab);
    yield;
    return 'witness' in built ? { verdict: 'invalid', ...built } : yield* this.#order(built.chains);
  }

  /** Adds each operation that saw a value to the cluster of that value. */
  #include(from: number, to: number): CellOperation[] | undefined {
    for (let position = from; position < to; position++) {
      const operation = this.#operations[position]!;
      const value = sightOf(operation);
      if (value === undefined) continue;
      const cluster = this.#clusterOf(value);
      if (cluster === NONE || isContradiction(operation)) return [operation];
      const writer = this.#operations[this.#clusters.writer[cluster]!];
      if (writer !== undefined && operation.return < writer.call) {
        return [...this.#clusters.write(cluster), operation];
      }
      this.#clusters.include(cluster, position);
      this.#seen[position] = cluster;
    }
    return undefined;
  }

  /** The cluster of a value, or {@link NONE} if the value is never written. */
  #clusterOf(value: Value | null): number {
    if (value === this.#initial) return 0;
    if (value === null) return NONE;
    const number = this.#values.get(value);
    return number === NONE ? NONE : number + 1;
  }

  /** Links the cluster of each compare-and-set that took effect to the cluster of the value that it expected. */
  #link(): CellOperation[] | undefined {
    const { isLive, count } = this.#clusters;
    const found: number[] = [];
    for (let start = 1; start < count; start++) {
      if (isLive[start] === 0) continue;
      for (let cluster: number | undefined = start; cluster !== undefined; cluster = found.pop()) {
        const witness = this.#linkOne(cluster, found);
        if (witness !== undefined) return witness;
      }
    }
    return undefined;
  }

  /** @param found receives the clusters that are found to be live. */
  #linkOne(cluster: number, found: number[]): CellOperation[] | undefined {
    const clusters = this.#clusters;
    const { input } = this.#operations[clusters.writer[cluster]!]!;
    if (input.f !== 'cas' || clusters.previous[cluster] !== NONE) return undefined;
    const from = this.#clusterOf(input.expected);
    if (from === NONE) return clusters.find(clusters.evidence(cluster));
    const rival = clusters.next[from]!;
    if (rival !== NONE) {
      const both = [...clusters.evidence(rival), ...clusters.evidence(cluster)];
      return [...clusters.write(from), ...clusters.find(both)];
    }
    clusters.previous[cluster] = from;
    clusters.next[from] = cluster;
    if (clusters.isLive[from] === 0) {
      clusters.isLive[from] = 1;
      found.push(from);
    }
    return undefined;
  }

  *#order(chains: Chains): Generator<void, Outcome> {
    const ordered = orderZones(chains, this.#slab);
    yield;
    if ('conflict' in ordered) {
      const [a, b] = ordered.conflict;
      const witness = [a, b].flatMap((chain) =>
        this.#clusters.witness(chains.firstReturning[chain]!, chains.lastCalled[chain]!),
      );
      return { verdict: 'invalid', witness };
    }
    return { verdict: 'valid', order: this.#unroll(chains.heads, ordered.order) };
  }

  /**
   * Builds the linearization chain by chain and cluster by cluster: first the writer, then the operations that saw its
   * value.
   */
  #unroll(heads: Int32Array, order: Uint32Array): number[] {
    const { writer, next, isLive } = this.#clusters;
    const { starts, positions } = this.#sightings();
    // Subtract one because cluster 0 has no writer. The size is computed in advance, because a growing array would be
    // copied repeatedly.
    const writers = isLive.reduce((total, live) => total + live, -1);
    const ids = new Array<number>(positions.length + writers);
    let length = 0;
    for (let at = 0; at < order.length; at++) {
      for (let cluster = heads[order[at]!]!; cluster !== NONE; cluster = next[cluster]!) {
        if (cluster !== 0) ids[length++] = this.#operations[writer[cluster]!]!.id;
        for (let i = starts[cluster]!; i < starts[cluster + 1]!; i++)
          ids[length++] = this.#operations[positions[i]!]!.id;
      }
    }
    return ids;
  }

  /**
   * Groups the operations by the value that they saw. The positions of the operations that saw the value of cluster `i`
   * begin at `positions[starts[i]]`, and are in the order of their calls.
   */
  #sightings(): { starts: Int32Array; positions: Int32Array } {
    const seen = this.#seen;
    const starts = this.#slab.ints(this.#clusters.count + 2);
    for (let i = 0; i < seen.length; i++) if (seen[i] !== NONE) starts[seen[i]! + 2]! += 1;
    for (let i = 2; i < starts.length; i++) starts[i]! += starts[i - 1]!;
    const positions = this.#slab.ints(starts.at(-1)!);
    const byCall = sortByCall(this.#operations, this.#slab.positions(seen.length));
    // Filling `positions` advances each entry of `starts` to the start of the next cluster.
    for (let i = 0; i < byCall.length; i++) {
      const cluster = seen[byCall[i]!]!;
      if (cluster !== NONE) positions[starts[cluster + 1]!++] = byCall[i]!;
    }
    return { starts, positions };
  }
}

/**
 * The number of slab words for the table of the value that each operation saw, the table of where each cluster's group
 * begins, and two lists of the operations.
 */
function sightingsWordsFor(operations: number, clusters: number): number {
  return operations * 3 + clusters + 2;
}
