import type { HistoryError } from '../../errors.ts';
import { isEdnSet } from '../../history/edn-read.ts';
import { problem, refuseRounded, show } from '../../history/event.ts';
import type { RawEvent } from '../../history/event.ts';
import type { Scalar, Step, TransactionModel } from '../transaction.ts';

const FUNCTIONS: ReadonlyMap<unknown, Step[0]> = new Map(
  Object.entries({
    r: 'r',
    read: 'r',
    get: 'r',
    w: 'w',
    write: 'w',
    put: 'w',
    append: 'append',
  } as const).flatMap(([name, f]) => [
    [name, f],
    [`:${name}`, f],
  ]),
);

const MAX_DEPTH = 16;
const OPENING_BRACKET = 0x5b;

/** Returns the kind of step that a function name denotes. */
export function stepFunction(name: unknown): Step[0] | undefined {
  return FUNCTIONS.get(name);
}

/**
 * Validates the steps of transactions, and converts their keys and values to scalars. A vector is converted to its JSON
 * text.
 */
export class StepReader {
  readonly #isList: boolean;
  readonly #write: 'append' | 'w';
  /** For each text that begins with a bracket: whether it stands for a vector. */
  readonly #isVector = new Map<string, boolean>();

  constructor(model: TransactionModel) {
    this.#isList = model === 'list-append';
    this.#write = this.#isList ? 'append' : 'w';
  }

  /**
   * Returns the same array if no step needs to change.
   *
   * @param scope the key of an independent workload, which becomes a part of each key; or `null`.
   * @param isOk whether the transaction is `ok`. The results of reads are ignored otherwise.
   */
  read(steps: readonly unknown[], scope: unknown, isOk: boolean, raw: RawEvent): readonly Step[] {
    let at = 0;
    if (scope === null) while (at < steps.length && this.#isCanonical(steps[at], isOk)) at++;
    if (at === steps.length) return steps as readonly Step[];
    const read = steps.slice(0, at) as Step[];
    for (; at < steps.length; at++) read.push(this.#readStep(steps[at], scope, isOk, raw));
    return read;
  }

  #isCanonical(step: unknown, isOk: boolean): boolean {
    if (!Array.isArray(step) || step.length !== 3 || !isPlain(step[1])) return false;
    const value: unknown = step[2];
    if (step[0] !== 'r') return step[0] === this.#write && isPlain(value);
    if (value === null || !isOk) return true;
    return this.#isList ? Array.isArray(value) && arePlain(value) : isPlain(value);
  }

  #readStep(step: unknown, scope: unknown, isOk: boolean, raw: RawEvent): Step {
    const [name, part, value = null] = (Array.isArray(step) && step.length <= 3 ? step : []) as unknown[];
    const f = stepFunction(name);
    if (f === undefined || part === undefined) {
      const expected = `steps such as ["${this.#write}", key, value] and ["r", key, value]`;
      throw problem(raw, 'INVALID_VALUE', expected, show(step));
    }
    if (f !== 'r' && f !== this.#write) throw this.#otherModel('UNKNOWN_FUNCTION', step, raw);
    const key = this.#scalar(scope === null ? part : [scope, part], 'a key', step, raw);
    if (f !== 'r') return [f, key, this.#scalar(value, 'a written value', step, raw)];
    if (value === null || !isOk) return [f, key, null];
    if (!this.#isList) return [f, key, this.#scalar(value, 'a value that was read', step, raw)];
    if (!Array.isArray(value)) throw this.#otherModel('INVALID_VALUE', step, raw);
    if (value.length > 1 && isEdnSet(value))
      throw problem(
        raw,
        'INVALID_VALUE',
        'a read to be a list in the order of its appends',
        'a set, which has no order',
      );
    if (arePlain(value)) return [f, key, value];
    return [f, key, Array.from(value, (element) => this.#scalar(element, 'an element of a list', step, raw))];
  }

  #scalar(value: unknown, what: string, step: unknown, raw: RawEvent): Scalar {
    if (isPlain(value)) return value;
    if (value === null || !isExact(value, 0, raw)) {
      const expected = `${what} to be a string, a number, a boolean or an array of these`;
      throw problem(raw, 'INVALID_VALUE', expected, `the step ${show(step)}`);
    }
    const isVector = Array.isArray(value);
    if (!isVector && typeof value !== 'string') return value as Scalar;
    const text = isVector ? JSON.stringify(value) : value;
    if (this.#isVector.get(text) === !isVector) {
      const found = `both an array and the string ${show(text)}`;
      throw problem(raw, 'INVALID_VALUE', 'keys and values that differ when written as text', found);
    }
    this.#isVector.set(text, isVector);
    return text;
  }

  #otherModel(code: 'UNKNOWN_FUNCTION' | 'INVALID_VALUE', step: unknown, raw: RawEvent): HistoryError {
    const [expected, other] = this.#isList
      ? ['appends and reads of lists, as the model is list-append', 'rw-register']
      : ['writes and reads of registers, as the model is rw-register', 'list-append'];
    return problem(
      raw,
      code,
      expected,
      `the step ${show(step)}, which belongs to the model ${other}`,
      'value',
    );
  }
}

/** Whether the value is an ordinary scalar, which needs no conversion. */
function isPlain(value: unknown): value is Scalar {
  if (typeof value === 'number') return Number.isSafeInteger(value);
  return typeof value === 'string' && value.charCodeAt(0) !== OPENING_BRACKET;
}

function arePlain(values: readonly unknown[]): values is readonly Scalar[] {
  for (let at = 0; at < values.length; at++) if (!isPlain(values[at])) return false;
  return true;
}

/** Whether the value has a JSON form that no other value shares. */
function isExact(value: unknown, depth: number, raw: RawEvent): boolean {
  if (Array.isArray(value)) return depth < MAX_DEPTH && value.every((item) => isExact(item, depth + 1, raw));
  refuseRounded(raw, 'value', value);
  return value === null || typeof value === 'string' || typeof value === 'boolean' || Number.isFinite(value);
}
