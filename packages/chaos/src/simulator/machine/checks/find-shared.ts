import { types } from 'node:util';

import { show, toTree } from './value-tree.ts';

/**
 * Finds a mutable object that two state machines share at the same path. Returns that path, or null if there is no such
 * object.
 */
export function findShared(
  one: unknown,
  other: unknown,
  path: string,
  ignored: ReadonlySet<string>,
  seen = new Set<object>(),
): string | null {
  if (typeof one !== 'object' || one === null || typeof other !== 'object' || other === null) return null;
  if (seen.has(one) || ArrayBuffer.isView(one)) return null;
  if (one === other && !Object.isFrozen(one)) return path;
  seen.add(one);
  const children: [string, unknown, unknown][] =
    types.isMap(one) && types.isMap(other)
      ? [...one].map(([key, child]) => [`.get(${show(toTree(key))})`, child, other.get(key)])
      : Object.keys(one)
          .filter((key) => !ignored.has(key))
          .map((key) => [
            Array.isArray(one) ? `[${key}]` : `.${key}`,
            fieldOf(one, key),
            fieldOf(other, key),
          ]);
  for (const [step, child, otherChild] of children) {
    const found = findShared(child, otherChild, path + step, ignored, seen);
    if (found !== null) return found;
  }
  return null;
}

/** Reads a field without invoking a getter. */
function fieldOf(owner: object, key: string): unknown {
  return Object.getOwnPropertyDescriptor(owner, key)?.value;
}
