// If `init` returns the same object every time, the failed check may have changed that object permanently. Comparing
// states then no longer reveals the mutation: for example, adding 1 to a set that already contains 1 changes nothing.
// The step is therefore given a copy that detects writes.
import type { Model } from '../model.ts';
import { copyState, isBinary } from './copy-state.ts';
import { askEqual } from './step-watch.ts';

/** The objects that the results of two calls of `init` have in common. */
export function findSharedObjects<S, I, O>(model: Model<S, I, O>): ReadonlySet<object> {
  const [first, second] = [objectsOf(model.init()), objectsOf(model.init())];
  return new Set([...first].filter((object) => second.has(object)));
}

function objectsOf(state: unknown): Set<object> {
  const objects = new Set<object>();
  copyState(state, (original, copy) => {
    objects.add(original);
    return copy;
  });
  return objects;
}

/** Whether the step writes to a part of the initial state that is shared, and that the model's `equal` compares. */
export function writesToShared<S, I, O>(
  model: Model<S, I, O>,
  shared: ReadonlySet<object>,
  { input, output }: { readonly input: I; readonly output: O | undefined },
): boolean {
  const state = model.init();
  const erasers: (() => void)[] = [];
  const copy = copyState(state, (original, part) =>
    shared.has(original) ? watchWrites(part, erasers) : part,
  );
  const wasEqual = askEqual(model, state, copy);
  if (wasEqual === undefined) return false;
  // Discard any writes that `equal` has just made, so that they are not blamed on the step.
  erasers.length = 0;
  model.step(copy, input, output);
  if (erasers.length === 0) return false;
  // If the state is still equal after the written entries are removed, the step only wrote to a cache.
  for (const erase of erasers) erase();
  return !wasEqual || askEqual(model, state, copy) === false;
}

/** For each write to `part`, adds a function to `erasers` that removes the written entry. */
function watchWrites(part: object, erasers: (() => void)[]): object {
  if (part instanceof Date || part instanceof ArrayBuffer || part instanceof DataView) return part;
  if (part instanceof Map || part instanceof Set) {
    const name = part instanceof Map ? 'set' : 'add';
    const write = Reflect.get(part, name) as (key: unknown, value: unknown) => unknown;
    return Object.defineProperty(part, name, {
      value: (key: unknown, value: unknown) => {
        erasers.push(() => part.delete(key));
        return write.call(part, key, value);
      },
    });
  }
  // The getters and methods of a typed array refuse a proxy as their `this`.
  const get = (target: object, key: PropertyKey): unknown => {
    const value: unknown = Reflect.get(target, key);
    return typeof value === 'function' && key !== 'constructor' ? value.bind(target) : value;
  };
  return new Proxy(part, {
    ...(isBinary(part) ? { get } : {}),
    set: (target, key, value) => {
      // An element of a typed array cannot be deleted, so it is set to a different value instead.
      erasers.push(() => Reflect.deleteProperty(target, key) || Reflect.set(target, key, value ? '0' : '1'));
      return Reflect.set(target, key, value);
    },
  });
}
