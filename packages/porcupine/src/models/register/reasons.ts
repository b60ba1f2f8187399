import { lostOrStale } from '../../explain/reasons/words.ts';
import type { Reason, Violation } from '../../model.ts';
import { isRefused, neededState } from '../../values/cell.ts';
import type { CellInput, CellOutput, CellState, Value } from '../../values/cell.ts';
import { describeState, nameOperation, sight } from '../../values/words.ts';
import type { CellOperation } from '../../values/words.ts';

type CellViolation = Violation<CellInput, CellOutput>;
type Rule = (violation: CellViolation, others: readonly CellOperation[]) => Reason | undefined;

const RULES: readonly Rule[] = [
  neverWritten,
  notYetWritten,
  lostUpdate,
  wrongRefusal,
  lostAppend,
  divergingReads,
  staleRead,
];

/** Recognizes the well-known kinds of violation in the minimal set of operations that proves one. */
export function explainCell(violation: CellViolation): Reason | undefined {
  const others = violation.core.filter(({ id }) => id !== violation.culprit.id);
  for (const rule of RULES) {
    const reason = rule(violation, others);
    if (reason !== undefined) return reason;
  }
  return undefined;
}

/** Finds an operation that saw a value which no operation can have written by then. */
function neverWritten({ key, culprit, failed, operations }: CellViolation, others: readonly CellOperation[]) {
  const seen = neededState(culprit.input, culprit.output);
  if (others.length > 0 || seen === undefined) return undefined;
  const claim = `${nameOperation(culprit)}${onKey(key)} ${sight(culprit)}`;
  if (isOverruled(culprit))
    return { kind: 'contradiction', sentence: `${claim}, although that is the value that it expected` };
  const later = operations.find((operation) => operation.call > culprit.return && writes(operation, seen));
  if (later !== undefined) return notYetWritten({ key, culprit }, [later]);
  const source = failed.find((operation) => operation.call <= culprit.return && writes(operation, seen));
  if (source !== undefined) {
    const sentence = `${claim}, but that value can only come from ${nameOperation(source)}, which was reported as failed`;
    return { kind: 'dirty-read', sentence };
  }
  return {
    kind: 'phantom-value',
    sentence: `${claim}, but no writes up to that point can produce that value`,
  };
}

function notYetWritten(
  { key, culprit }: Pick<CellViolation, 'key' | 'culprit'>,
  others: readonly CellOperation[],
) {
  const seen = neededState(culprit.input, culprit.output);
  if (seen === undefined || others.length === 0) return undefined;
  if (!others.every((other) => mutates(other) && other.call > culprit.return)) return undefined;
  const sentence = `${nameOperation(culprit)}${onKey(key)} ${sight(culprit)} before ${listNames(others)} began`;
  return { kind: 'future-read', sentence };
}

/** Finds several compare-and-sets that all succeeded in replacing the same value. */
function lostUpdate({ key, core }: CellViolation): Reason | undefined {
  const winners = core.filter(({ input, output }) => input.f === 'cas' && output === true);
  const expected = new Set(winners.map(({ input }) => (input.f === 'cas' ? input.expected : null)));
  const [value] = expected;
  if (winners.length < 2 || expected.size !== 1 || value === undefined) return undefined;
  if (!core.every((operation) => winners.includes(operation) || writes(operation, value))) return undefined;
  const once =
    value === null ? 'the key was never deleted in between' : 'that value was not written again in between';
  const all = winners.length === 2 ? 'both' : 'all';
  const did = value === null ? 'creating the key' : `replacing ${describeState(value)}`;
  const sentence = `${listNames(winners)}${onKey(key)} ${all} succeeded in ${did}, although ${once}`;
  return { kind: 'lost-update', sentence };
}

function wrongRefusal({ key, culprit }: CellViolation, others: readonly CellOperation[]): Reason | undefined {
  const { input, output } = culprit;
  if (input.f !== 'cas' || output !== false) return undefined;
  const { expected } = input;
  if (
    !others.every((other) => writes(other, expected) || neededState(other.input, other.output) === expected)
  ) {
    return undefined;
  }
  const state = `the key held ${describeState(expected)} the whole time`;
  const since = others.length === 0 ? '' : `, as ${listNames(others)} show${others.length === 1 ? 's' : ''}`;
  const sentence = `${nameOperation(culprit)}${onKey(key)} was refused, although ${state}${since}`;
  return { kind: 'wrong-refusal', sentence };
}

function lostAppend(
  { key, culprit, operations }: CellViolation,
  others: readonly CellOperation[],
): Reason | undefined {
  const [append] = others;
  const seen = neededState(culprit.input, culprit.output);
  if (others.length !== 1 || append?.input.f !== 'append' || seen === undefined) return undefined;
  const appended = String(append.input.value);
  const hasIt = ({ input, output }: CellOperation) =>
    String(neededState(input, output) ?? '').includes(appended);
  if (append.return >= culprit.call || hasIt(culprit)) return undefined;
  const sentence =
    `${nameOperation(culprit)}${onKey(key)} ${sight(culprit)}, ` +
    `but it began after ${nameOperation(append)} had finished, and the appended value is missing`;
  return { kind: lostOrStale('lost-append', culprit, operations, hasIt), sentence };
}

/** Finds two reads that show different sequences of appends: neither value is a prefix of the other. */
function divergingReads({ key, core }: CellViolation): Reason | undefined {
  const [first, second] = core;
  if (core.length !== 2 || first === undefined || second === undefined) return undefined;
  const a = neededState(first.input, first.output);
  const b = neededState(second.input, second.output);
  if (typeof a !== 'string' || typeof b !== 'string' || a.startsWith(b) || b.startsWith(a)) return undefined;
  const sentence =
    `${nameOperation(first)}${onKey(key)} ${sight(first)} and ${nameOperation(second)} ${sight(second)}: ` +
    'neither value is a prefix of the other';
  return { kind: 'diverging-reads', sentence };
}

/** Recognizes a stale read: the culprit saw a value that had already been replaced. */
function staleRead(
  { key, culprit, operations }: CellViolation,
  others: readonly CellOperation[],
): Reason | undefined {
  const seen = neededState(culprit.input, culprit.output);
  if (seen === undefined) return undefined;
  const sources = others.filter((other) => writes(other, seen));
  const newer = others.filter((other) => !writes(other, seen));
  const isLater = (other: CellOperation) => sources.every((source) => source.return < other.call);
  const [witness] = newer;
  if (witness === undefined || newer.length !== 1 || !isLater(witness)) return undefined;
  if (witness.return >= culprit.call) return undefined;
  const again =
    seen === null ? 'nothing deleted the key afterwards' : `nothing wrote ${describeState(seen)} afterwards`;
  const witnessed = neededState(witness.input, witness.output);
  if (!mutates(witness) && (witnessed === undefined || witnessed === seen)) return undefined;
  const did = mutates(witness) ? 'had finished' : `had found ${describeState(witnessed ?? null)}`;
  const sentence =
    `${nameOperation(culprit)}${onKey(key)} ${sight(culprit)}, ` +
    `but it began after ${nameOperation(witness)} ${did}, and ${again}`;
  // Once the key has a value again, the history cannot show that the write was lost.
  const findsValue = ({ input, output }: CellOperation) => (neededState(input, output) ?? null) !== null;
  const kind = seen === null ? lostOrStale('lost-write', culprit, operations, findsValue) : 'stale-read';
  return { kind, sentence };
}

/** Whether the operation, if it takes effect, can leave this value in the register. */
function writes({ input, output }: CellOperation, value: CellState): boolean {
  switch (input.f) {
    case 'read':
      return false;
    case 'write':
      return input.value === value;
    case 'append':
      return typeof value === 'string' && value.endsWith(String(input.value));
    case 'delete':
      return value === null && output !== false;
    case 'cas':
      return input.value === value && !isRefused(output);
  }
}

function mutates({ input, output }: CellOperation): boolean {
  return input.f !== 'read' && output !== false && !isRefused(output);
}

/** Whether a compare-and-set was refused although it reports the very value that it expected. */
function isOverruled({ input, output }: CellOperation): boolean {
  return input.f === 'cas' && isRefused(output) && output !== false && output.current === input.expected;
}

function onKey(key: Value | null): string {
  return key === null ? '' : ` on key ${typeof key === 'string' ? key : String(key)}`;
}

function listNames(operations: readonly CellOperation[]): string {
  const names = operations.map(nameOperation);
  return names.length < 2 ? names.join('') : `${names.slice(0, -1).join(', ')} and ${names.at(-1)}`;
}
