import { clip, count, key, plural, visible } from './format.ts';

/** One step of a transaction. Only a read has a list or `null`. */
export type TransactionStep = readonly [f: 'r' | 'w' | 'append', key: unknown, value: unknown];

/** A list of up to this many elements is shown whole. Of a longer one the end matters most: it names the version. */
const WHOLE_LIST = 8;
const LIST_END = 4;
const LONGEST_SCALAR = 40;
/** The maximum number of steps that describe a transaction on a time line. */
export const MOST_STEPS = 12;

export interface StepOptions {
  /** Whether the transaction is `ok`; the reads of others say nothing. */
  readonly isOk: boolean;
  /** How much of the list was read. Default: all of it. */
  readonly length?: number;
  /** Positions in the list that are shown however long it is. */
  readonly keep?: readonly number[];
}

/** A step in a few signs: `read x → [1, 2]`, `append x + 3`, `write x = 3`. */
export function describeStep([f, name, value]: TransactionStep, options: StepOptions): string {
  if (f !== 'r')
    return `${f === 'w' ? 'write' : 'append'} ${describeKey(name)} ${f === 'w' ? '=' : '+'} ${scalar(value)}`;
  const found = !options.isOk ? '?' : Array.isArray(value) ? list(value, options) : scalar(value);
  return `read ${describeKey(name)} → ${found}`;
}

/** The descriptions of the first steps, and how many of `total` follow. */
export function withRest(first: readonly string[], total: number): readonly string[] {
  if (total === 0) return ['no steps'];
  return total > first.length ? [...first, `… ${plural(total - first.length, 'more step')}`] : first;
}

/** A string that could be taken for a number or a boolean is quoted, since those are other keys. */
export function describeKey(name: unknown): string {
  if (typeof name !== 'string' || /^(-?[\d.]+|true|false)$/.test(name)) return scalar(name);
  return name.length > LONGEST_SCALAR ? scalar(name) : key(name);
}

/** A long text keeps both ends, since generated names differ at either. */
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
