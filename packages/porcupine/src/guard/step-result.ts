// The results of a model's functions that are wrong in every model.
import { Mistake } from '../errors.ts';
import { isObject } from './snapshot.ts';

const RULE = 'Return the next state, or ILLEGAL if the output is impossible';

/** @throws {Mistake} */
export function expectState(after: unknown): void {
  if (after === undefined) throw new Mistake('returned nothing', `${RULE}. For an empty state, use null`);
  if (typeof after === 'symbol' && after.description?.toLowerCase().endsWith('illegal') === true)
    throw new Mistake(`returned ${String(after)} as a state`, 'Import ILLEGAL from @seaworthy/porcupine');
  if (!isObject(after)) return;
  expectNoPromise(after);
  const { [Symbol.toStringTag]: tag } = after as { readonly [Symbol.toStringTag]?: unknown };
  if (tag === 'Generator' || tag === 'AsyncGenerator') throw new Mistake('returned a generator', RULE);
}

export function isPromise(value: unknown): boolean {
  if (!isObject(value) || typeof (value as Partial<PromiseLike<unknown>>).then !== 'function') return false;
  // The promise may still reject, which would end the process before the mistake is reported.
  Promise.resolve(value).catch(() => undefined);
  return true;
}

/** @throws {Mistake} */
export function expectNoPromise(result: unknown): void {
  if (isPromise(result))
    throw new Mistake('returned a promise', 'The functions of a model must not be async');
}
