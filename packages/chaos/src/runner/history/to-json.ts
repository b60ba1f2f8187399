import type { Json } from './operation.ts';

/**
 * A copy of a value as the history file holds it. What drivers return is converted: a `Set` to a list, a `Map` to an
 * object, bytes to text, a `bigint` to a number or, if it is too large, to text. Throws where JSON would lose the value.
 */
export function toJson(value: unknown): Json {
  return JSON.parse(JSON.stringify(value ?? null, replace)) as Json;
}

function replace(this: Record<string, unknown>, name: string, value: unknown): unknown {
  // Use the original value, because `value` is already the result of `toJSON`, which a Buffer defines.
  const original = this[name];
  if (original instanceof Uint8Array) return Buffer.from(original).toString();
  if (value instanceof Set) return [...(value as Set<unknown>)];
  if (value instanceof Map) return Object.fromEntries(value as Map<string, unknown>);
  if (typeof value === 'bigint') return Number.isSafeInteger(Number(value)) ? Number(value) : String(value);
  if (value instanceof Promise) throw new TypeError('a promise that was not awaited');
  if (typeof value === 'number' && !Number.isFinite(value)) throw new TypeError(`the number ${value}`);
  if (typeof value === 'function' || typeof value === 'symbol') throw new TypeError(`a ${typeof value}`);
  return value;
}
