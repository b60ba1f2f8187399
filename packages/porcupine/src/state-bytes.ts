const SLOT_BYTES = 8;
/**
 * The estimated bytes for each entry. They allow for V8 keeping the tables of sets and maps between half full and full.
 */
const SET_ENTRY_BYTES = 30;
const MAP_ENTRY_BYTES = 42;

type Fields = Readonly<Record<string, unknown>>;

/**
 * Estimates the bytes that the collections and strings of a state take. It looks at the state itself and at its fields,
 * and excludes anything that is shared with the previous state. More deeply nested objects are not counted, because
 * only a measurement of the heap can tell whether they are shared.
 */
export function stateBytes(state: unknown, before?: unknown): number {
  const own = collectionBytes(state);
  if (own > 0 || typeof state !== 'object' || state === null) return own;
  let bytes = 0;
  for (const name in state) {
    const field = (state as Fields)[name];
    bytes += SLOT_BYTES;
    if (typeof field === 'number' || field === before) continue;
    if (field !== (before as Fields | null | undefined)?.[name]) bytes += collectionBytes(field);
  }
  return bytes;
}

function collectionBytes(value: unknown): number {
  if (typeof value === 'string') return value.length * 2;
  if (typeof value !== 'object') return 0;
  if (Array.isArray(value)) return value.length * SLOT_BYTES;
  if (value instanceof Set) return value.size * SET_ENTRY_BYTES;
  if (value instanceof Map) return value.size * MAP_ENTRY_BYTES;
  return ArrayBuffer.isView(value) ? value.byteLength : 0;
}
