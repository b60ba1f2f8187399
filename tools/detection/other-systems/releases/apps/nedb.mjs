// Keeps each element as a document of NeDB, which rewrites its file whenever it loads it.
import { promisify } from 'node:util';

import { load, serve, sync } from './app.mjs';

const Datastore = load('nedb');
const filename = 'sets.db';
const store = new Datastore({ filename });
const call = (method, ...args) => promisify(store[method]).apply(store, args);

// No release of NeDB syncs an append, so the application syncs the file before it answers.
async function durably(method, argument) {
  const result = await call(method, argument);
  await sync(filename);
  return result;
}

await call('loadDatabase');
await call('ensureIndex', { fieldName: 'key' });
serve({
  add: async (key, element) => void (await durably('insert', { key, element })),
  read: async (key) => (await durably('find', { key })).map(({ element }) => element),
});
