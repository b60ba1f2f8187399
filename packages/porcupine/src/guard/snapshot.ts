// `structuredClone` is unsuitable for remembering a state of a user's model. It is slow, it drops prototypes, which the
// model's `equal` may need, it calls getters, and it throws if a state contains a function.

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/** The contents that a state and all objects in it had at one moment. Fields that are not enumerable are ignored. */
export class Snapshot<S extends object> {
  /** Roughly the number of values that were recorded. */
  size = 0;
  /** Whether the state may have contents that cannot be seen, in private fields or in closures. */
  isOpaque = false;
  readonly #state: S;
  /** Every object comes after the first object that refers to it. */
  readonly #contents = new Map<object, readonly unknown[]>();

  constructor(state: S) {
    this.#state = state;
    // The list grows during the loop. Recursion would overflow the stack on a long linked list.
    const objects: object[] = [state];
    for (const object of objects) {
      if (this.#contents.has(object)) continue;
      const contents = contentsOf(object);
      this.#contents.set(object, contents);
      this.size += OBJECT_SIZE + contents.length;
      this.isOpaque ||= isInstance(object);
      for (const value of contents) {
        if (isObject(value)) objects.push(value);
        else if (typeof value === 'function') this.isOpaque = true;
      }
    }
  }

  isIntact(): boolean {
    for (const [object, contents] of this.#contents) if (!areSame(contents, contentsOf(object))) return false;
    return true;
  }

  /** Rebuilds the state as it was. It shares the unchanged objects with the state, and lacks private fields. */
  restore(): S {
    const copies = new Map<unknown, object>();
    for (const [object, contents] of [...this.#contents].reverse()) {
      const restored = contents.map((value) => copies.get(value) ?? value);
      if (areSame(restored, contentsOf(object))) continue;
      copies.set(
        object,
        Object.setPrototypeOf(build(object, restored), Reflect.getPrototypeOf(object)) as object,
      );
    }
    return (copies.get(this.#state) as S | undefined) ?? this.#state;
  }
}

/** Recording an object takes about as long as recording this many values. */
const OBJECT_SIZE = 16;
const PLAIN: ReadonlySet<unknown> = new Set([
  null,
  Object.prototype,
  Array.prototype,
  Map.prototype,
  Set.prototype,
]);

/** Whether the object belongs to a class, which may have private fields. */
export function isInstance(object: object): boolean {
  return !PLAIN.has(Reflect.getPrototypeOf(object));
}

function areSame(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (!Object.is(a[i], b[i])) return false;
  return true;
}

/** The elements of a collection, or else names and values in turn. */
function contentsOf(object: object): unknown[] {
  if (Array.isArray(object) || object instanceof Set) return [...(object as Iterable<unknown>)];
  const contents: unknown[] = [];
  if (object instanceof Map) for (const [key, value] of object) contents.push(key, value);
  else if (object instanceof Date) contents.push(object.getTime());
  else if (isBinary(object)) return [...bytesOf(object)];
  else
    for (const key of Object.keys(object))
      contents.push(key, Reflect.getOwnPropertyDescriptor(object, key)?.value);
  return contents;
}

/** The inverse of {@link contentsOf}, for an object of the same kind as `like`. */
function build(like: object, contents: unknown[]): object {
  if (Array.isArray(like)) return contents;
  if (like instanceof Set) return new Set(contents);
  if (like instanceof Date) return new Date(contents[0] as number);
  if (isBinary(like)) {
    const copy = structuredClone(like);
    bytesOf(copy).set(contents as number[]);
    return copy;
  }
  const entries = Array.from(
    { length: contents.length / 2 },
    (_, i) => [contents[2 * i], contents[2 * i + 1]] as const,
  );
  if (like instanceof Map) return new Map(entries);
  // Getters, and fields that are not enumerable, are taken over as they are.
  const fields: PropertyDescriptorMap = Object.getOwnPropertyDescriptors(like);
  for (const key of Object.keys(like)) if ('value' in fields[key]!) Reflect.deleteProperty(fields, key);
  return Object.defineProperties(Object.fromEntries(entries) as object, fields);
}

function isBinary(object: object): object is ArrayBuffer | ArrayBufferView {
  return object instanceof ArrayBuffer || ArrayBuffer.isView(object);
}

function bytesOf(binary: ArrayBuffer | ArrayBufferView): Uint8Array {
  return ArrayBuffer.isView(binary)
    ? new Uint8Array(binary.buffer, binary.byteOffset, binary.byteLength)
    : new Uint8Array(binary);
}
