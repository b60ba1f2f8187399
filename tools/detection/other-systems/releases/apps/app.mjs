// Code shared by the small applications in this folder. Each application stores sets of numbers, using a library under
// test.
import { open } from 'node:fs/promises';
import { createServer } from 'node:http';
import { createRequire } from 'node:module';
import { join } from 'node:path';

const [modules, host, port, databaseHost, databasePort] = process.argv.slice(2);

/** Loads a package from the release under test. */
export const load = createRequire(join(modules, 'index.js'));

export const database = { host: databaseHost, port: Number(databasePort) };

export const logError = (error) => console.error(error.message);

/** Makes a file or a directory durable. */
export async function sync(path) {
  const file = await open(path, 'r');
  await file.sync().finally(() => file.close());
}

/** Answers `/add/KEY/ELEMENT` and `/read/KEY`. */
export function serve(functions) {
  createServer(async ({ url }, response) => {
    const [, f, key, element] = url.split('/');
    try {
      response.end(JSON.stringify((await functions[f](key, Number(element))) ?? null));
    } catch (error) {
      response.writeHead(500).end(error.message);
    }
  }).listen(Number(port), host);
}
