// `structuredClone` is unsuitable for remembering a state of a user's model. It is slow, it drops prototypes, which the
// model's `equal` may need, it calls getters, and it throws if a state contains a function.

export function isObject(value: unknown): value is object {
  return typeof value === 'object' && value !== null;
}

/**
 * The objects that snapshots leave out. These are frozen objects that hold only primitives and other such objects, and
 * maps in which a model interns its states. Such a map is shared by the states, and is no part of any of them.
 */
const CONSTANT = new WeakSet<object>();
const TABLES = new WeakSet<object>();

/** The contents that a state and all objects in it had at one moment. Fields that are not enumerable are ignored. */
export class Snapshot<S extends object> {
  readonly state: S;
  /** Whether the state may have contents that cannot be seen, in private fields or in closures. */
  isOpaque = false;
  /** Every object comes after the first object that refers to it. */
  readonly #objects: object[];
  readonly #contents: (readonly unknown[])[] = [];

  constructor(state: S) {
    this.state = state;
    this.#objects = [state];
    let seen: Set<object> | undefined;
    // The list grows during the loop. Recursion would overflow the stack on a long linked list.
    for (const object of this.#objects) {
      const contents = contentsOf(object);
      this.#contents.push(contents);
      this.isOpaque ||= isInstance(object);
      for (let i = 0; i < contents.length; i++) {
        const value = contents[i];
        if (typeof value === 'function') this.isOpaque = true;
        if (!isObject(value) || CONSTANT.has(value) || isTable(value, state)) continue;
        seen ??= new Set([state]);
        if (seen.size < seen.add(value).size) this.#objects.push(value);
      }
    }
    for (let i = this.#objects.length - 1; i >= 0; i--) {
      const object = this.#objects[i]!;
      if (Object.isFrozen(object) && isRecord(object) && this.#contents[i]!.every(isConstant))
        CONSTANT.add(object);
    }
  }

  /** Whether the state is an instance of a class that shows none of its contents. */
  get isBlank(): boolean {
    const { state } = this;
    const isCollection = [Array, Map, Set].some((type) => state instanceof type) || isBinary(state);
    return isInstance(state) && !isCollection && this.#contents[0]!.length === 0;
  }

  isIntact(): boolean {
    return this.#objects.every((object, i) => holds(object, this.#contents[i]!));
  }

  /** Rebuilds the state as it was. It shares the unchanged objects with the state, and lacks private fields. */
  restore(): S {
    const copies = new Map<unknown, object>();
    for (const [i, object] of [...this.#objects.entries()].reverse()) {
      const restored = this.#contents[i]!.map((value) => copies.get(value) ?? value);
      if (areSame(restored, contentsOf(object))) continue;
      copies.set(
        object,
        Object.setPrototypeOf(build(object, restored), Reflect.getPrototypeOf(object)) as object,
      );
    }
    return (copies.get(this.state) as S | undefined) ?? this.state;
  }
}

function isTable(object: object, state: object): boolean {
  if (!(object instanceof Map)) return false;
  if (!TABLES.has(object) && [...object.values()].includes(state)) TABLES.add(object);
  return TABLES.has(object);
}

function isConstant(value: unknown): boolean {
  return isObject(value) ? CONSTANT.has(value) : typeof value !== 'function';
}

/** Whether all contents of the object are fields, so that freezing protects them. */
function isRecord(object: object): boolean {
  return !isInstance(object) && !(object instanceof Map || object instanceof Set);
}

/** Whether two values have the same visible contents. */
export function areAlike(one: unknown, other: unknown): boolean {
  const pairs: (readonly [unknown, unknown])[] = [[one, other]];
  const seen = new Set<object>();
  for (const [a, b] of pairs) {
    if (Object.is(a, b)) continue;
    if (!isObject(a) || !isObject(b) || Reflect.getPrototypeOf(a) !== Reflect.getPrototypeOf(b)) return false;
    if (seen.size === seen.add(a).size) continue;
    const [left, right] = [contentsOf(a), contentsOf(b)];
    if (left.length !== right.length) return false;
    for (let i = 0; i < left.length; i++) if (left[i] !== right[i]) pairs.push([left[i], right[i]]);
  }
  return true;
}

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

/** Compares a plain object without listing its contents again, because most objects are plain and that is faster. */
function holds(object: object, contents: readonly unknown[]): boolean {
  if (Reflect.getPrototypeOf(object) !== Object.prototype) return areSame(contents, contentsOf(object));
  let i = 0;
  for (const key in object) {
    // The field may have a getter, which must not be called.
    if (key !== contents[i] || contents[i + 1] === undefined) return areSame(contents, contentsOf(object));
    if (!Object.is((object as Record<string, unknown>)[key], contents[i + 1])) return false;
    i += 2;
  }
  return i === contents.length;
}

function areSame(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i] && !Object.is(a[i], b[i])) return false;
  return true;
}

/** The elements of a collection, the keys of a map followed by its values, or else names and values in turn. */
function contentsOf(object: object): unknown[] {
  if (Array.isArray(object) || object instanceof Set) return [...(object as Iterable<unknown>)];
  if (object instanceof Map) return [...(object.keys() as Iterable<unknown>)].concat([...object.values()]);
  const contents: unknown[] = [];
  if (object instanceof Date) contents.push(object.getTime());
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
  const length = contents.length / 2;
  if (like instanceof Map)
    return new Map(Array.from({ length }, (_, i) => [contents[i], contents[length + i]]));
  const entries = Array.from({ length }, (_, i) => [contents[2 * i], contents[2 * i + 1]] as const);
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
