/*
 * `ws` is a CommonJS package. When esbuild has bundled it into an ES module, it loads Node's built-in modules through a
 * global `require`, and fails if that function is missing. This module defines the global. Its importer must import
 * `ws` next, and then remove the global. No other code sees the global, because modules without `await` are evaluated
 * without interruption.
 *
 * The client package has a copy of this module, since neither package may import the other.
 */
import { createRequire, isBuiltin } from 'node:module';

function requireBuiltin(name: string): unknown {
  // `ws` also tries optional native addons, and does without them.
  if (!isBuiltin(name)) throw new Error(`${name} is not in this bundle`);
  return createRequire(process.execPath)(name);
}

const isMissing = !('require' in globalThis);
if (isMissing) Object.assign(globalThis, { require: requireBuiltin });

export function removeGlobalRequire(): void {
  if (isMissing) Reflect.deleteProperty(globalThis, 'require');
}
