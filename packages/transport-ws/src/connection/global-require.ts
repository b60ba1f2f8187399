/*
 * `ws` is CommonJS. In an ES module that esbuild has bundled, it loads Node's modules through a global `require`, and
 * fails without one. This module provides one; its importer imports `ws` next and then removes it. Modules without
 * `await` are evaluated in one go, so no other code sees it.
 * The client has the same module, since neither package may import the other.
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
