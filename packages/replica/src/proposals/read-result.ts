import { types } from 'node:util';

import { ReplicaError } from '../errors.ts';

const INDEX = /^(?:0|[1-9]\d*)$/;

/** Thrown at a value that cannot be copied. The path is completed while the stack unwinds. */
class Uncopyable extends Error {
  path = '';
}

/**
 * Copies what the query of a read has returned, so that the caller and the state share no object. A read is not
 * stored, so it may return more than JSON. Throws `invalid_argument` at a function or an instance of a class, whose
 * private fields and closures cannot be copied.
 *
 * `structuredClone` would change results in silence: it turns an instance into a plain object without its private
 * fields, and a `Buffer` into a `Uint8Array`.
 */
export function copyOfResult<Value>(result: Value): Value {
  if (isPrimitive(result)) return result;
  try {
    return copyOf(result as object, new Map()) as Value;
  } catch (error) {
    if (error instanceof RangeError)
      throw new ReplicaError(
        'invalid_argument',
        'read() copies its result, but the result is nested too deeply. Return a flat form, such as an array',
        { cause: error },
      );
    if (!(error instanceof Uncopyable)) throw error;
    throw new ReplicaError(
      'invalid_argument',
      `read() copies its result, but result${error.path} is ${error.message}, which cannot be copied. Return plain data from the query, such as the fields that you need`,
    );
  }
}

/** `copies` has the objects that were met before, which keeps cycles and shared references as they are. */
function copyOf(value: object, copies: Map<object, unknown>): unknown {
  if (typeof value === 'function') throw new Uncopyable('a function');
  const known = copies.get(value);
  if (known !== undefined) return known;
  // Prototypes are not compared by identity, because test runners load code into realms that have their own.
  const prototype = Object.getPrototypeOf(value) as {
    readonly constructor?: { readonly name: string };
  } | null;
  if (prototype === null || Object.getPrototypeOf(prototype) === null) {
    const copy = (prototype === null ? Object.assign(Object.create(null), value) : { ...value }) as Record<
      PropertyKey,
      unknown
    >;
    copies.set(value, copy);
    for (const key of Reflect.ownKeys(copy)) copy[key] = child(copy[key], key, copies);
    return copy;
  }
  const name = prototype.constructor?.name ?? '';
  if (name === 'Array' && Array.isArray(value)) {
    const copy = (value as unknown[]).slice();
    copies.set(value, copy);
    copy.forEach((item, at) => (copy[at] = child(item, at, copies)));
    // `slice` leaves out named properties, such as `index` and `groups` of a match. They come after the elements.
    const keys = Object.keys(value);
    for (const key of keys.slice(keys.findLastIndex((each) => INDEX.test(each)) + 1))
      Reflect.set(copy, key, child(Reflect.get(value, key), key, copies));
    return copy;
  }
  if (name === 'Map' && types.isMap(value)) {
    const copy = new Map();
    copies.set(value, copy);
    for (const [key, item] of value) copy.set(child(key, copy.size, copies), child(item, copy.size, copies));
    return copy;
  }
  if (name === 'Set' && types.isSet(value)) {
    const copy = new Set();
    copies.set(value, copy);
    for (const item of value) copy.add(child(item, copy.size, copies));
    return copy;
  }
  if (Buffer.isBuffer(value)) return Buffer.from(value);
  if (types.isTypedArray(value) && name === value[Symbol.toStringTag]) return value.slice();
  if (name === 'ArrayBuffer' && types.isArrayBuffer(value)) return value.slice(0);
  if (name === 'Date' && types.isDate(value)) return structuredClone(value);
  if (Symbol.iterator in value && 'next' in value) throw new Uncopyable('an iterator');
  throw new Uncopyable(`an instance of ${name || 'a class'}`);
}

function child(value: unknown, key: PropertyKey, copies: Map<object, unknown>): unknown {
  if (isPrimitive(value)) return value;
  try {
    return copyOf(value as object, copies);
  } catch (error) {
    if (error instanceof Uncopyable)
      error.path = (typeof key === 'string' ? `.${key}` : `[${String(key)}]`) + error.path;
    throw error;
  }
}

function isPrimitive(value: unknown): boolean {
  return value === null || (typeof value !== 'object' && typeof value !== 'function');
}
