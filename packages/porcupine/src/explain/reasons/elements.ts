import type { Reason, Violation } from '../../model.ts';
import type { Value } from '../../values/cell.ts';
import { describeValue } from '../../values/words.ts';
import type { Operation } from '../../operation.ts';
import { isBefore, lostOrStale, mayPrecede, nameOperation, onKey } from './words.ts';

/** A queue or a stack: elements are put in and taken out. */
export interface Collection<I, O> {
  /** The name of the collection in sentences, such as `queue`. */
  readonly name: string;
  /** The name of the operation that adds an element, such as `enqueue`. */
  readonly put: string;
  /** The name of the operation that removes an element, such as `dequeue`. */
  readonly take: string;
  /** The element that the operation adds, or `undefined` if it is a removal. */
  puts(operation: Operation<I, O>): Value | undefined;
  /**
   * The element that the operation removed. The result is `null` if the collection was empty. It is `undefined` if the
   * element is unknown, or if the operation is not a removal.
   */
  took(operation: Operation<I, O>): Value | null | undefined;
}

/** The maximum number of elements that are compared with all others. */
const MOST_ASKED = 100;

/** Finds the violations that queues and stacks share, because they do not depend on the order of the elements. */
export function explainElements<I, O>(
  collection: Collection<I, O>,
  violation: Violation<I, O>,
): Reason | undefined {
  return (
    neverPut(collection, violation) ?? takenTwice(collection, violation) ?? notEmpty(collection, violation)
  );
}

function neverPut<I, O>(collection: Collection<I, O>, { key, core, operations, failed }: Violation<I, O>) {
  for (const taking of core) {
    const value = collection.took(taking);
    if (value === undefined || value === null) continue;
    const sources = operations.filter((other) => collection.puts(other) === value);
    if (sources.some((source) => mayPrecede(source, taking))) continue;
    const claim = `${nameTaking(collection, taking)}${onKey(key)} returned ${describeValue(value)}`;
    const [later] = sources;
    if (later !== undefined) {
      return { kind: 'future-read', sentence: `${claim} before ${namePutting(collection, later)} began` };
    }
    const refused = failed.find((other) => collection.puts(other) === value && mayPrecede(other, taking));
    if (refused !== undefined) {
      const sentence = `${claim}, but that value can only come from ${namePutting(collection, refused)}, which was reported as failed`;
      return { kind: 'dirty-read', sentence };
    }
    return { kind: 'phantom-value', sentence: `${claim}, which was never added to the ${collection.name}` };
  }
  return undefined;
}

function takenTwice<I, O>(collection: Collection<I, O>, { key, core, operations }: Violation<I, O>) {
  for (const taking of core) {
    const value = collection.took(taking);
    if (value === undefined || value === null) continue;
    const takers = operations.filter((other) => collection.took(other) === value);
    const sources = operations.filter((other) => collection.puts(other) === value);
    if (takers.length <= sources.length) continue;
    const other =
      core.find((each) => each !== taking && takers.includes(each)) ?? takers.find((each) => each !== taking);
    const times = sources.length === 1 ? 'once' : `${sources.length} times`;
    const more = takers.length === 2 ? '' : ` (as did ${takers.length - 2} more)`;
    if (other === undefined) continue;
    const sentence =
      `${nameTaking(collection, other)} and ${nameTaking(collection, taking)}${onKey(key)} both returned ` +
      `${describeValue(value)}${more}, which was added to the ${collection.name} only ${times}`;
    return { kind: 'duplicate', sentence };
  }
  return undefined;
}

/** Finds a removal that found the collection empty, although an element was in it the whole time. */
function notEmpty<I, O>(collection: Collection<I, O>, { key, core, operations }: Violation<I, O>) {
  const isBlind = (other: Operation<I, O>) =>
    collection.puts(other) === undefined && collection.took(other) === undefined;
  for (const taking of core) {
    if (collection.took(taking) !== null) continue;
    if (operations.some((other) => isBlind(other) && mayPrecede(other, taking))) continue;
    for (const putting of core) {
      const value = collection.puts(putting);
      if (value === undefined || !isBefore(putting, taking)) continue;
      const takers = operations.filter((other) => collection.took(other) === value);
      if (takers.some((taker) => mayPrecede(taker, taking))) continue;
      const sentence =
        `${nameTaking(collection, taking)}${onKey(key)} found the ${collection.name} empty, but ` +
        `it began after ${namePutting(collection, putting)} had finished, and nothing had removed ${describeValue(value)}`;
      return { kind: lostOrStale('lost-element', taking, takers, () => true), sentence };
    }
  }
  return undefined;
}

/**
 * Two operations that added elements, where the second began after the first had ended, and the operations that removed
 * those elements, if any.
 */
export interface Pair<I, O> {
  readonly first: Operation<I, O>;
  readonly second: Operation<I, O>;
  readonly firstTaker: Operation<I, O> | undefined;
  readonly secondTaker: Operation<I, O> | undefined;
}

/**
 * Finds the first pair of elements that meets a condition, where the core adds or removes at least one of the two. An
 * element that was added more than once is skipped, because its removals cannot be matched to its additions. If any
 * removal has an unknown result, it could have taken any element, so no pair is returned.
 */
export function findPair<I, O>(
  collection: Collection<I, O>,
  { core, operations }: Violation<I, O>,
  meets: (pair: Pair<I, O>) => boolean,
): Pair<I, O> | undefined {
  const puts = new Map<Value, Operation<I, O>[]>();
  const takers = new Map<Value, Operation<I, O>>();
  for (const operation of operations) {
    const value = collection.puts(operation);
    const taken = collection.took(operation);
    if (value !== undefined) puts.set(value, [...(puts.get(value) ?? []), operation]);
    else if (taken === undefined) return undefined;
    else if (taken !== null) takers.set(taken, operation);
  }
  const unique = [...puts].flatMap(([value, [operation, ...more]]) =>
    operation !== undefined && more.length === 0 ? [{ operation, taker: takers.get(value) }] : [],
  );
  const known = new Set(core.map(({ id }) => id));
  const isInCore = ({ operation, taker }: (typeof unique)[number]) =>
    known.has(operation.id) || (taker !== undefined && known.has(taker.id));
  for (const a of unique.filter(isInCore).slice(0, MOST_ASKED)) {
    for (const b of unique) {
      for (const [one, two] of [
        [a, b],
        [b, a],
      ] as const) {
        if (!isBefore(one.operation, two.operation)) continue;
        const pair = {
          first: one.operation,
          second: two.operation,
          firstTaker: one.taker,
          secondTaker: two.taker,
        };
        if (meets(pair)) return pair;
      }
    }
  }
  return undefined;
}

export function nameTaking<I, O>({ take }: Collection<I, O>, operation: Operation<I, O>): string {
  return nameOperation(operation, take);
}

export function namePutting<I, O>(collection: Collection<I, O>, operation: Operation<I, O>): string {
  return nameOperation(operation, `${collection.put} of ${describeValue(collection.puts(operation)!)}`);
}
