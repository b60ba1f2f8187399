/** A fixed limit on nesting, so that all members refuse the same values, whatever the size of their stacks. */
export const MAX_DEPTH = 256;

export const CLOSES_CYCLE = 'closes a cycle, which JSON cannot hold; refer to it by an id';

const REMEDIES: Readonly<Record<string, string>> = {
  Map: 'use a plain object, or its entries: [...map]',
  Set: 'use an array: [...set]',
  Date: 'use a number: date.getTime()',
  Buffer: "use a string: buffer.toString('base64')",
  Uint8Array: "use a string: Buffer.from(bytes).toString('base64')",
  Promise: 'await it first; a state machine is synchronous',
};

export interface Flaw {
  readonly what: string;
  /** The path from the flaw up to the root. Each step has a key, and the array or object that the key belongs to. */
  readonly steps: { readonly key: string | number; readonly parent: object }[];
}

/**
 * Describes where JSON would change or drop a part of `value`, and how to fix that. Returns null if JSON preserves the
 * value. The reported path begins with `name`. Two changes are allowed, because the value reads the same afterwards: a
 * property that is `undefined` is left out, and -0 becomes 0.
 */
export function whyNotJson(value: unknown, name: string): string | null {
  const flaw = flawIn(value, 0);
  return flaw === null ? null : describeFlaw(flaw, name);
}

export function describeFlaw(flaw: Flaw, name: string): string {
  const seen = new Set<object>();
  let path = name;
  for (const { key, parent } of flaw.steps.reverse()) {
    if (seen.has(parent)) return `${path} ${CLOSES_CYCLE}`;
    seen.add(parent);
    path +=
      typeof key === 'string' && /^[A-Za-z_$][\w$]*$/.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`;
  }
  return `${path.length > 200 ? `${path.slice(0, 200)}…` : path} ${flaw.what}`;
}

export function flawIn(value: unknown, depth: number): Flaw | null {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return null;
    case 'number':
      return Number.isFinite(value) ? null : lost(String(value), 'use a finite number, or null');
    case 'object':
      return value === null ? null : flawInObject(value, depth);
    case 'undefined':
      return lost('undefined', 'use null');
    case 'bigint':
      return lost('a BigInt', 'use a string or a number');
    case 'function':
    case 'symbol':
      return lost(`a ${typeof value}`, 'use plain data');
  }
}

function flawInObject(parent: object, depth: number): Flaw | null {
  const own = flawOfContainer(parent, depth);
  if (own !== null) return own;
  if (Array.isArray(parent)) {
    for (let key = 0; key < parent.length; key++) {
      const flaw = flawIn(parent[key], depth + 1);
      if (flaw !== null) return within(flaw, key, parent);
    }
    return null;
  }
  for (const key of Object.keys(parent)) {
    const child = (parent as Record<string, unknown>)[key];
    const flaw = child === undefined ? null : flawIn(child, depth + 1);
    if (flaw !== null) return within(flaw, key, parent);
  }
  return null;
}

/** The flaw of an array or object itself, regardless of its contents. */
export function flawOfContainer(parent: object, depth: number): Flaw | null {
  if (depth === MAX_DEPTH) return { what: `is nested more than ${MAX_DEPTH} deep; flatten it`, steps: [] };
  if (Array.isArray(parent)) return null;
  // The prototype is not compared with `Object.prototype`, because test runners load code into realms that have their
  // own `Object.prototype`.
  const prototype = Object.getPrototypeOf(parent) as { constructor?: { name: string } } | null;
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
    const name = prototype.constructor?.name ?? '';
    return lost(`an instance of ${name || 'a class'}`, REMEDIES[name] ?? 'use a plain object: { ...value }');
  }
  if (Object.getOwnPropertySymbols(parent).length > 0)
    return lost('an object with a symbol as a key', 'use a string');
  return null;
}

function lost(what: string, remedy: string): Flaw {
  return { what: `is ${what}, which JSON cannot hold; ${remedy}`, steps: [] };
}

export function within(flaw: Flaw, key: string | number, parent: object): Flaw {
  flaw.steps.push({ key, parent });
  return flaw;
}
