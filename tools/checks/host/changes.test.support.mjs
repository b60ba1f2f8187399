// usage: node changes.test.support.mjs USE
// Runs one of the library use cases. Its last line of output lists what the use case has changed in the process.
import { builtinModules, createRequire } from 'node:module';

import * as uses from './uses.test.support.mjs';

const require = createRequire(import.meta.url);
/** Loading these modules prints a warning, or changes the process. */
const SKIPPED = /^_|^node:|^(?:domain|repl|sys|punycode|wasi|trace_events|process)$/;
const isObject = (value) => Object(value) === value;

/**
 * Records, by name, the properties of the globals and of the built-in modules, of the objects that they hold, and of
 * the prototypes of those objects.
 */
function describeProcess() {
  const facts = new Map();
  const visit = (name, object, depth) => {
    for (const key of Reflect.ownKeys(object)) {
      if (
        typeof key === 'string' &&
        key.startsWith('_') &&
        !key.startsWith('__') &&
        !name.endsWith('prototype')
      )
        continue;
      const { value, get } = Object.getOwnPropertyDescriptor(object, key);
      const path = `${name}.${String(key)}`;
      facts.set(path, get ?? value);
      if (key === 'prototype' && isObject(value)) visit(path, value, 0);
      else if (
        depth > 0 &&
        (typeof value === 'function' ||
          (object === globalThis && typeof key === 'string' && isObject(value) && value !== object))
      )
        visit(path, value, depth - 1);
    }
  };
  const roots = [
    ['global', globalThis],
    ['process', process],
    ['env', process.env],
    ...builtinModules.filter((name) => !SKIPPED.test(name)).map((name) => [name, require(name)]),
  ];
  // Read every property first, because a getter of Node.js may replace itself when it is first used.
  for (const [, root] of roots)
    for (const key of Object.getOwnPropertyNames(root))
      if (!['arguments', 'caller'].includes(key)) Reflect.get(root, key);
  for (const [name, root] of roots) visit(name, root, 1);
  for (const event of process.eventNames())
    facts.set(`listeners of ${String(event)}`, process.listenerCount(event));
  return facts;
}

await fetch('data:,');
describeProcess();
const before = describeProcess();
await uses[process.argv[2]](process.argv.slice(3));
const after = describeProcess();
const names = [...new Set([...before.keys(), ...after.keys()])];
console.log(JSON.stringify(names.filter((name) => !Object.is(before.get(name), after.get(name))).sort()));
