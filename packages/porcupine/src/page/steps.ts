import { clip, count, key, plural, visible } from './format.ts';

/** One step of a transaction. Only a read can have a list or `null` as its value. */
export type TransactionStep = readonly [f: 'r' | 'w' | 'append', key: unknown, value: unknown];

/**
 * A list of up to this many elements is shown in full. In a longer list, the end matters most, because it identifies
 * the version.
 */
const WHOLE_LIST = 8;
const LIST_END = 4;
const LONGEST_SCALAR = 40;
/** The maximum number of steps that describe a transaction on a time line. */
export const MOST_STEPS = 12;

export interface StepOptions {
  /** Whether the transaction is `ok`. In any other transaction, the results of reads are meaningless. */
  readonly isOk: boolean;
  /** How much of the list was read. Default: all of it. */
  readonly length?: number;
  /** Positions in the list that are always shown, however long the list is. */
  readonly keep?: readonly number[];
}

/** Describes a step in compact notation, such as `read x → [1, 2]`, `append x + 3` or `write x = 3`. */
export function describeStep([f, name, value]: TransactionStep, options: StepOptions): string {
  if (f !== 'r')
    return `${f === 'w' ? 'write' : 'append'} ${describeKey(name)} ${f === 'w' ? '=' : '+'} ${scalar(value)}`;
  const found = !options.isOk ? '?' : Array.isArray(value) ? list(value, options) : scalar(value);
  return `read ${describeKey(name)} → ${found}`;
}

/** Returns the descriptions of the first steps, followed by a note on how many of the `total` steps were left out. */
export function withRest(first: readonly string[], total: number): readonly string[] {
  if (total === 0) return ['no steps'];
  return total > first.length ? [...first, `… ${plural(total - first.length, 'more step')}`] : first;
}

/**
 * Formats a key. A string that looks like a number or a boolean is quoted, because the number or boolean would be a
 * different key.
 */
export function describeKey(name: unknown): string {
  if (typeof name !== 'string' || /^(-?[\d.]+|true|false)$/.test(name)) return scalar(name);
  return name.length > LONGEST_SCALAR ? scalar(name) : key(name);
}

/** Formats a scalar. A long text is shortened in the middle, because generated names may differ at either end. */
function scalar(value: unknown): string {
  if (value === null || value === undefined) return 'nothing';
  const text = JSON.stringify(value);
  if (text.length <= LONGEST_SCALAR) return visible(text);
  return visible(`${clip(text, LONGEST_SCALAR / 2)}${text.slice(-LONGEST_SCALAR / 2)}`);
}

function list(elements: readonly unknown[], { length = elements.length, keep = [] }: StepOptions): string {
  const end = Math.min(length, length <= WHOLE_LIST ? WHOLE_LIST : LIST_END);
  const last = Array.from({ length: end }, (_, i) => length - end + i);
  const positions = length === 0 ? [] : [...new Set([0, ...keep, ...last])].sort((a, b) => a - b);
  const parts = positions.flatMap((at, i) => {
    const skipped = at - (positions[i - 1] ?? -1) - 1;
    const before =
      skipped === 0 ? [] : [skipped === 1 ? scalar(elements[at - 1]) : `…${count(skipped)} more…`];
    return [...before, scalar(elements[at])];
  });
  return `[${parts.join(', ')}]`;
}
