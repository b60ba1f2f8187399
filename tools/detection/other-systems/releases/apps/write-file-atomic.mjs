// Keeps each set in a JSON file.
import { existsSync, readFileSync } from 'node:fs';
import { promisify } from 'node:util';

import { load, serve, sync } from './app.mjs';

const writeFile = promisify(load('write-file-atomic'));
const elementsOf = (key) => (existsSync(key) ? JSON.parse(readFileSync(key, 'utf8')) : []);

let last = Promise.resolve();
function inTurn(task) {
  const result = last.then(task);
  last = result.catch(() => {});
  return result;
}

// No release of the library syncs the directory, so the application does. This first sync covers a rename that happened
// just before a crash.
await sync('.');
serve({
  add: (key, element) =>
    inTurn(async () => {
      await writeFile(key, JSON.stringify([...elementsOf(key), element]));
      await sync('.');
    }),
  read: (key) => inTurn(() => elementsOf(key)),
});
