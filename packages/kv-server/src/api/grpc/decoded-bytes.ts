/** The memory of a decoded message or byte field, together with the objects that a method derives from it. */
const OBJECT_BYTES = 200;
/** A message of up to this length decodes to so little that it is not worth measuring. */
const SHORT_BYTES = 128;
/** This many objects are part of the fixed cost of a call. */
const FEW_OBJECTS = 32;

/**
 * The memory that a request of `encodedBytes` takes while it runs. Two bytes can decode to an object, so a transaction
 * of many short operations takes a hundred times its length.
 */
export function requestBytes(encodedBytes: number, request: unknown): number {
  if (encodedBytes <= SHORT_BYTES) return encodedBytes;
  return encodedBytes + Math.max(0, objectsIn(request) - FEW_OBJECTS) * OBJECT_BYTES;
}

function objectsIn(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0;
  // Fields that are absent share one empty default.
  if (value instanceof Uint8Array) return Math.min(1, value.length);
  if (Array.isArray(value)) return value.reduce((sum: number, item) => sum + objectsIn(item), 0);
  let objects = 1;
  for (const name in value) objects += objectsIn((value as Record<string, unknown>)[name]);
  return objects;
}
