// To the search, everything that `step` returns is a state, unless it is `ILLEGAL`. A step that tries to say "illegal"
// in any other way therefore accepts every history. This file recognizes the usual ways.
import { Mistake } from '../errors.ts';
import { isObject } from './snapshot.ts';

const RULE = 'Return the next state, or ILLEGAL if the output is impossible';

/**
 * Refuses a result of `step` that cannot be meant as a state.
 *
 * @param hasEqual whether the model has `equal`, and so declares that its states may be objects.
 * @throws {Mistake}
 */
export function expectState(after: unknown, state: unknown, input: unknown, hasEqual: boolean): void {
  if (after === undefined) throw new Mistake('returned nothing', `${RULE}. For an empty state, use null`);
  if (typeof after === 'symbol' && after.description?.toLowerCase().endsWith('illegal') === true)
    throw new Mistake(`returned ${String(after)} as a state`, 'Import ILLEGAL from @seaworthy/porcupine');
  if (!isObject(after) || after === state) return;
  expectNoPromise(after);
  const isPair = Array.isArray(after) && wrapsState(after, state, hasEqual);
  if ((isPair || (isAnswer(after) && !isAnswer(state))) && !isPartOf(input, after)) {
    throw new Mistake(
      `returned ${isPair ? '[ok, state]' : '{ ok, state }'}`,
      `${RULE}. If this really is the state, let init return a state of the same shape`,
    );
  }
}

/** @throws {Mistake} */
export function expectNoPromise(result: unknown): void {
  if (!isObject(result) || typeof (result as Partial<PromiseLike<unknown>>).then !== 'function') return;
  // The promise may still reject, which would end the process before the mistake is reported.
  Promise.resolve(result).catch(() => undefined);
  throw new Mistake('returned a promise', 'The functions of a model must not be async');
}

/**
 * Refuses `false` in place of a state of another type. A register may hold any value, so `false` is accepted if the
 * operation supplied it. From the state `null`, it is also accepted if it does not depend on the output.
 *
 * @throws {Mistake}
 */
export function expectFalseAsState(state: unknown, input: unknown, stepWithoutOutput: () => unknown): void {
  if (typeof state === 'boolean' || isPartOf(input, false)) return;
  if (state !== null || stepWithoutOutput() !== false)
    throw new Mistake('returned false for a state that is no boolean', RULE);
}

/**
 * Whether an array is a boolean followed by a state, as the `Step` of Go's Porcupine returns. A real state may be such
 * a pair too. The difference is that the second element, and not the pair, resembles the previous state.
 */
function wrapsState(after: readonly unknown[], state: unknown, hasEqual: boolean): boolean {
  if (after.length !== 2 || typeof after[0] !== 'boolean') return false;
  const [, second] = after;
  if (second === state) return true;
  // `null` says nothing about the shape of later states.
  if (!Array.isArray(state)) return state !== null || !hasEqual;
  if (state.length === 0 && (second ?? null) === null) return true;
  return Array.isArray(second) && !(state.length === 2 && (Array.isArray(state[1]) || state[1] === null));
}

function isAnswer(value: unknown): boolean {
  return isObject(value) && typeof (value as { readonly ok?: unknown }).ok === 'boolean' && 'state' in value;
}

function isPartOf(input: unknown, value: unknown, depth = 3): boolean {
  if (input === value) return true;
  return (
    depth > 0 && isObject(input) && Object.values(input).some((part) => isPartOf(part, value, depth - 1))
  );
}
