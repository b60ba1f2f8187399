import type { CheckerViolation } from '../checkers/checker.ts';
import type { Json } from '../history/operation.ts';
import type { CheckReport } from '../verdict/results.ts';
import { findWord } from './find-word.ts';
import type { PairedOperation } from './pair.ts';

/** An operation of a story. */
export interface Told {
  readonly operation: PairedOperation;
  /** Set if the checker names this operation in the violation. */
  readonly isEvidence: boolean;
  /** Why the story includes this operation, unless that is obvious. */
  readonly remark?: string;
}

/**
 * If a violation has too many operations, the story shows only the `first` and the `last` ones. A failed operation is
 * shown for a stall only if it is among the first `attempts` operations after the stall began.
 */
const MOST = { first: 3, last: 9, attempts: 20, words: 6, wordLength: 200 };
/** How the sentences of the linearizability checker refer to an operation. */
const REFERENCE = /process \d+'s [^()]*\(index (\d+)/g;
/** The parts of a sentence whose numbers are neither keys nor values. */
const OTHER_NUMBERS = /\(index [^)]*\)|\b(?:process|position) \d+|\b[\d.]+ (?:ms|s|min)\b/g;

/** The history indexes of a violation's operations, and of any others that its sentence names. */
export function indicesOf({ operations = [], sentence }: CheckerViolation): number[] {
  const referred = [...sentence.matchAll(REFERENCE)].map(([, index]) => Number(index));
  return [...new Set([...operations, ...referred])];
}

/**
 * The operations that make up the story of a violation, and the violation's key and values. `stalledAt` is set for a
 * stall or an outage. It is the time from which the service should have worked but did not.
 */
export function findOperations(
  check: CheckReport,
  violation: CheckerViolation,
  operations: readonly PairedOperation[],
  stalledAt: number | undefined,
): { told: Told[]; words: string[] } {
  const { sentence, key = '', cycle = [] } = violation;
  const indices = new Set(indicesOf(violation));
  const named = operations
    .filter(({ invoke }) => indices.has(invoke.index))
    .filter((_, at, { length }) => at < MOST.first || at >= length - MOST.last);
  const told = named.map((operation) => ({ operation, isEvidence: true }));
  if (stalledAt !== undefined) return aroundStall(sentence, operations, stalledAt);
  if (check.name === 'liveness') {
    const attempts = told.map((one, at) => ({
      ...one,
      remark: `the ${at === 0 ? 'first' : 'last'} of the attempts`,
    }));
    return { told: [...lastSuccess(named[0], operations), ...attempts], words: [] };
  }
  // The keys and values of a cycle are in the sentences of its edges.
  const values = mentioned([sentence, ...cycle.map((edge) => edge.sentence)].join(' '), named);
  const origins = sentence.search(REFERENCE) < 0 ? findOrigins(values, key, named, operations) : [];
  const words = [...new Set([key, ...values])].filter((word) => word !== '');
  return { told: [...origins, ...told], words: words.slice(0, MOST.words) };
}

/**
 * For an element that was acknowledged but is missing from a read, finds the last read that contains it and the first
 * later read that does not. In workloads other than a set, each node has its own copy, so only reads on the node that
 * lacks the element count.
 */
export function findReadsOfLost(
  check: CheckReport,
  told: readonly Told[],
  operations: readonly PairedOperation[],
): Told[] {
  const [write, read, other] = told.map(({ operation }) => operation);
  if (write?.completion?.type !== 'ok' || read?.invoke.f !== 'read' || other !== undefined) return [];
  const element = argumentOf(write);
  const has = ({ completion }: PairedOperation): boolean | undefined =>
    completion?.type === 'ok' && Array.isArray(completion.value)
      ? completion.value.includes(write.invoke.value)
      : undefined;
  if (element === undefined || has(read) !== false) return [];
  const node = check.name === 'set' ? undefined : nodeOf(read);
  const reads = operations.filter(
    (one) =>
      one.invoke.f === 'read' &&
      one.invoke.key === read.invoke.key &&
      (node === undefined || nodeOf(one) === node) &&
      (one.completion?.time ?? Infinity) < (read.completion?.time ?? 0),
  );
  const last = reads.findLast(has);
  const since = Math.max(write.completion.time, last?.completion?.time ?? 0);
  const first = reads.find((one) => one.invoke.time >= since && has(one) === false);
  const where = node === undefined ? '' : ` on ${node}`;
  const tell = (operation: PairedOperation | undefined, remark: string): Told[] =>
    operation === undefined ? [] : [{ operation, isEvidence: false, remark }];
  return [
    ...tell(last, `the last read${where} that has ${element}`),
    ...tell(first, `the first later read${where} that lacks ${element}`),
  ];
}

function nodeOf({ invoke, completion }: PairedOperation): string | undefined {
  return completion?.node ?? invoke.node;
}

/** The arguments and results of these operations that the sentence mentions, in the order in which it mentions them. */
function mentioned(sentence: string, operations: readonly PairedOperation[]): string[] {
  const text = sentence.replace(OTHER_NUMBERS, '');
  const values = operations.flatMap(({ invoke, completion }) => [
    ...scalarsOf(invoke.value),
    ...scalarsOf(completion?.value ?? null),
  ]);
  return [...new Set(values)]
    .map((value) => ({ value, at: value.length > MOST.wordLength ? -1 : findWord(text, value) }))
    .filter(({ at }) => at >= 0)
    .sort((a, b) => a.at - b.at)
    .map(({ value }) => value)
    .slice(0, MOST.words);
}

function scalarsOf(value: Json): string[] {
  if (typeof value === 'string' || typeof value === 'number') return [String(value)];
  if (typeof value !== 'object' || value === null) return [];
  const parts: readonly Json[] = Object.values(value);
  // A step of a transaction begins with its function.
  const isStep = Array.isArray(value) && ['r', 'w', 'append'].some((name) => name === parts[0]);
  return parts.slice(isStep ? 1 : 0).flatMap(scalarsOf);
}

/**
 * For each value on which reads disagree, finds the operation that wrote it. The writer is known only if exactly one
 * operation on that key had the value as its argument.
 */
function findOrigins(
  values: readonly string[],
  key: string,
  named: readonly PairedOperation[],
  operations: readonly PairedOperation[],
): Told[] {
  const until = Math.max(...named.map(({ invoke, completion = invoke }) => completion.time));
  const earlier = operations.filter(({ invoke }) => invoke.key === key && invoke.time < until);
  return values.flatMap((value) => {
    const [writer, other] = earlier.filter((operation) => argumentOf(operation) === value);
    return writer === undefined || other !== undefined || named.includes(writer)
      ? []
      : [{ operation: writer, isEvidence: false }];
  });
}

function argumentOf({ invoke: { value } }: PairedOperation): string | undefined {
  return typeof value === 'string' || typeof value === 'number' ? String(value) : undefined;
}

/** The last successful operation before `failed` that is similar to it and went through the same node. */
function lastSuccess(failed: PairedOperation | undefined, operations: readonly PairedOperation[]): Told[] {
  if (failed === undefined) return [];
  const operation = operations.findLast(
    (one) =>
      one.completion?.type === 'ok' &&
      one.invoke.index < failed.invoke.index &&
      one.invoke.f === failed.invoke.f &&
      nodeOf(one) === nodeOf(failed),
  );
  return operation === undefined ? [] : [{ operation, isEvidence: false, remark: 'an earlier success' }];
}

/**
 * Finds operations for the story of a stall, which names none itself. If the stall's sentence names an accepted job,
 * the story shows that job. Otherwise it shows the first operation that failed after the stall began.
 */
function aroundStall(
  sentence: string,
  operations: readonly PairedOperation[],
  stalledAt: number,
): { told: Told[]; words: string[] } {
  const example = /\(([^()]*)\)\.$/.exec(sentence)?.[1] ?? '';
  const [job, other] = operations.filter((one) => findWord(example, argumentOf(one) ?? '') >= 0);
  if (job !== undefined && other === undefined)
    return { told: [{ operation: job, isEvidence: true }], words: mentioned(example, [job]) };
  const since = operations.filter(({ invoke }) => invoke.time >= stalledAt).slice(0, MOST.attempts);
  const failed = since.find(({ completion }) => completion?.type !== 'ok');
  if (failed === undefined) return { told: [], words: [] };
  const first = { operation: failed, isEvidence: false };
  return { told: [...lastSuccess(failed, operations), first], words: [] };
}
