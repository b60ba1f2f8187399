/**
 * Copies the buffers, arrays and plain objects in an argument. A call begins only after its interceptors have run, and
 * by then the caller may have reused the originals.
 */
export function ownCopyOf(value: unknown, copies = new Map<unknown, unknown>()): unknown {
  if (value instanceof Uint8Array) return new Uint8Array(value);
  if (!Array.isArray(value) && !isPlain(value)) return value;
  if (copies.has(value)) return copies.get(value);
  // A spread also copies the symbol property in which a lock's condition stores its full key.
  const copy = (Array.isArray(value) ? [...(value as unknown[])] : { ...value }) as Record<string, unknown>;
  copies.set(value, copy);
  for (const name of Object.keys(copy)) copy[name] = ownCopyOf(copy[name], copies);
  return copy;
}

/** Reads an iterable into an array, since it may be readable only once. Returns any other value as it is. */
export function listed(value: unknown): unknown {
  const isIterable = typeof value === 'object' && value !== null && Symbol.iterator in value;
  return isIterable && !(value instanceof Uint8Array) ? [...(value as Iterable<unknown>)] : value;
}

function isPlain(value: unknown): value is object {
  if (typeof value !== 'object' || value === null) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
}
