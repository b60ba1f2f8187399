// Copies and compares the states of a user's model. `structuredClone` is unsuitable for three reasons. It drops
// prototypes, which the model's `equal` may need. It calls getters. And it throws if a state contains a function.

/** Returns the object that replaces `original` in the copy. `copy` is still empty when this function is called. */
export type Substitute = (original: object, copy: object) => object;

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** Makes a writable deep copy of a state. The copy shares functions with the original, and lacks private fields. */
export function copyState<S>(state: S, substitute: Substitute = (_, copy) => copy): S {
  const copies = new Map<object, object>();
  const unfilled: (readonly [original: object, copy: object])[] = [];
  const copyOf = (value: unknown): unknown => {
    if (!isObject(value)) return value;
    if (!copies.has(value)) {
      const copy = Object.setPrototypeOf(shellOf(value), Reflect.getPrototypeOf(value)) as object;
      copies.set(value, substitute(value, copy));
      unfilled.push([value, copy]);
    }
    return copies.get(value);
  };
  const root = copyOf(state) as S;
  // The list grows during the loop. Recursion would overflow the stack on a long linked list.
  for (const [original, copy] of unfilled) fill(original, copy, copyOf);
  return root;
}

function shellOf(value: object): object {
  if (Array.isArray(value)) return [];
  if (value instanceof Map) return new Map();
  if (value instanceof Set) return new Set();
  if (value instanceof Date) return new Date(value.getTime());
  return isBinary(value) ? structuredClone(value) : {};
}

function fill(original: object, copy: object, copyOf: (value: unknown) => unknown): void {
  if (isBinary(original)) return;
  if (original instanceof Map)
    for (const [key, value] of original) Map.prototype.set.call(copy, copyOf(key), copyOf(value));
  if (original instanceof Set) for (const value of original) Set.prototype.add.call(copy, copyOf(value));
  if (Array.isArray(original)) {
    for (const [i, value] of original.entries()) (copy as unknown[])[i] = copyOf(value);
    return;
  }
  for (const key of Reflect.ownKeys(original)) {
    const field = Reflect.getOwnPropertyDescriptor(original, key)!;
    const data = 'value' in field ? { value: copyOf(field.value), writable: true } : {};
    Reflect.defineProperty(copy, key, { ...field, ...data, configurable: true });
  }
}

/** Whether a state still has the same contents as its copy. Fields that are not enumerable are ignored. */
export function hasSameContents(state: unknown, copy: unknown): boolean {
  const compared = new Set<object>();
  const pairs: (readonly [unknown, unknown])[] = [[state, copy]];
  for (const [now, before] of pairs) {
    if (!isObject(now) || !isObject(before)) {
      if (!Object.is(now, before)) return false;
    } else if (!compared.has(before)) {
      compared.add(before);
      const [contents, earlier] = [contentsOf(now), contentsOf(before)];
      if (contents.length !== earlier.length) return false;
      for (const [i, value] of contents.entries()) pairs.push([value, earlier[i]]);
    }
  }
  return true;
}

function contentsOf(value: object): readonly unknown[] {
  if (Array.isArray(value)) return value;
  if (value instanceof ArrayBuffer) return [...new Uint8Array(value)];
  if (ArrayBuffer.isView(value)) return [...new Uint8Array(value.buffer, value.byteOffset, value.byteLength)];
  if (value instanceof Date) return [value.getTime()];
  const fields = Object.keys(value).flatMap((key): unknown[] => [
    key,
    Reflect.getOwnPropertyDescriptor(value, key)!.value,
  ]);
  if (value instanceof Map) return [...value.keys(), ...value.values(), ...fields];
  return value instanceof Set ? [...value, ...fields] : fields;
}

export function isBinary(value: object): boolean {
  return value instanceof ArrayBuffer || ArrayBuffer.isView(value);
}
