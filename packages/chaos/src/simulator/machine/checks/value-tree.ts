import { inspect, types } from 'node:util';

/** A deep copy of a value, which later changes to the value do not affect. A leaf is a primitive. */
export type ValueTree = Branch | string | number | bigint | boolean | null | undefined;

interface Branch {
  readonly kind: 'object' | 'array' | 'Map' | 'Set' | 'bytes' | 'Date' | 'cycle';
  /** The children in iteration order, keyed by the text of their keys. */
  readonly children: Map<string, ValueTree>;
}

/** The path at which two values differ, and what each of them holds at that path. */
export interface Difference {
  readonly path: string;
  readonly one: string;
  readonly other: string;
}

const NOTHING: ReadonlySet<string> = new Set();
const SHOWN_CHILDREN = 6;

/**
 * Copies everything that reflection can see. That excludes `#private` fields, functions and getters. Undefined fields
 * count as absent.
 */
export function toTree(value: unknown, ignored = NOTHING, above: object[] = []): ValueTree {
  if (typeof value === 'function' || typeof value === 'symbol') return undefined;
  if (typeof value !== 'object' || value === null) return value as ValueTree;
  const children = new Map<string, ValueTree>();
  if (above.includes(value)) return { kind: 'cycle', children };
  if (types.isDate(value)) return { kind: 'Date', children: children.set('time', value.getTime()) };
  if (ArrayBuffer.isView(value) || types.isAnyArrayBuffer(value)) {
    const bytes = ArrayBuffer.isView(value)
      ? Buffer.from(value.buffer, value.byteOffset, value.byteLength)
      : Buffer.from(value);
    return { kind: 'bytes', children: children.set('hex', bytes.toString('hex')) };
  }
  above.push(value);
  const copy = (child: unknown): ValueTree => toTree(child, ignored, above);
  const keyOf = (key: unknown): string => {
    const text = typeof key === 'string' ? JSON.stringify(key) : show(copy(key), Infinity);
    return children.has(text) ? `${text} #${children.size}` : text;
  };
  let kind: Branch['kind'] = 'object';
  if (Array.isArray(value)) {
    kind = 'array';
    for (let at = 0; at < value.length; at++) children.set(String(at), copy(value[at]));
  } else if (types.isMap(value)) {
    kind = 'Map';
    for (const [key, child] of value) children.set(keyOf(key), copy(child));
  } else if (types.isSet(value)) {
    kind = 'Set';
    for (const member of value) children.set(keyOf(member), true);
  } else {
    for (const key of Object.keys(value)) {
      const child = ignored.has(key) ? undefined : copy(Object.getOwnPropertyDescriptor(value, key)?.value);
      if (child !== undefined) children.set(key, child);
    }
  }
  above.pop();
  return { kind, children };
}

/** Empties every byte array in `tree`, and returns the tree. */
export function withoutBytes(tree: ValueTree): ValueTree {
  if (!isBranch(tree)) return tree;
  if (tree.kind === 'bytes') tree.children.clear();
  for (const child of tree.children.values()) withoutBytes(child);
  return tree;
}

/** Finds the first difference between two trees, ignoring the order of keys. */
export function findDifference(one: ValueTree, other: ValueTree, root: string): Difference | null {
  const found = differ(one, other);
  return found === null ? null : { ...found, path: root + found.path };
}

function differ(one: ValueTree, other: ValueTree): Difference | null {
  if (!isBranch(one) || !isBranch(other) || one.kind !== other.kind)
    return one === other || Object.is(one, other) ? null : { path: '', one: show(one), other: show(other) };
  for (const [key, child] of one.children) {
    const found = differ(child, other.children.get(key));
    if (found !== null) return { ...found, path: step(one, key) + found.path };
  }
  for (const [key, child] of other.children)
    if (child !== undefined && !one.children.has(key))
      return { path: step(one, key), one: show(undefined), other: show(child) };
  return null;
}

/**
 * Given two equal values, finds the first collection whose iteration order differs between them. Maps and sets are
 * reported in preference to plain objects.
 */
export function findReordering(one: ValueTree, other: ValueTree, path: string): Difference | null {
  if (!isBranch(one) || !isBranch(other)) return null;
  const [keys, otherKeys] = [[...one.children.keys()], [...other.children.keys()]];
  const at = keys.findIndex((key, position) => key !== otherKeys[position]);
  const list = (all: string[]): string =>
    `${at > 0 ? '…, ' : ''}${all.slice(at, at + SHOWN_CHILDREN).join(', ')}`;
  const hasSameKeys = keys.length === otherKeys.length && keys.every((key) => other.children.has(key));
  const own = at === -1 || !hasSameKeys ? null : { path, one: list(keys), other: list(otherKeys) };
  if (own !== null && one.kind !== 'object') return own;
  for (const [key, child] of one.children) {
    const found = findReordering(child, other.children.get(key), path + step(one, key));
    if (found !== null) return found;
  }
  return own;
}

/** A tree on one line, with at most `limit` children of each branch. */
export function show(tree: ValueTree, limit = SHOWN_CHILDREN): string {
  if (tree === undefined) return 'nothing';
  if (!isBranch(tree)) return inspect(tree, { maxStringLength: limit * 16, breakLength: Infinity });
  const { kind, children } = tree;
  const shown = [...children].slice(0, limit).map(([key, child]) => {
    if (kind === 'Set') return key;
    return kind === 'array' ? show(child, limit) : `${key}: ${show(child, limit)}`;
  });
  const inside = [...shown, ...(children.size > limit ? ['…'] : [])].join(', ');
  if (kind === 'array') return `[${inside}]`;
  return `${kind === 'object' ? '' : `${kind} `}{${inside === '' ? '' : ` ${inside} `}}`;
}

function isBranch(tree: ValueTree): tree is Branch {
  return typeof tree === 'object' && tree !== null;
}

function step({ kind }: Branch, key: string): string {
  if (kind === 'array') return `[${key}]`;
  if (kind === 'Map') return `.get(${key})`;
  if (kind === 'Set') return `.has(${key})`;
  if (kind !== 'object') return '';
  return /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
}
