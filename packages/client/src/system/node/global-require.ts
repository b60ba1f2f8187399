/*
 * `ws` is CommonJS. In an ES module that esbuild has bundled, `ws` loads Node's modules through a global `require`, and
 * fails if there is none. This module defines that global. The importer of this module imports `ws` next, and then
 * removes the global again. Modules without a top-level `await` are evaluated without interruption, so no other code
 * sees the global.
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
