// The package `seaworthy` holds all others, so it depends on whatever they depend on. This program writes that into the root's
// package.json; `npm install` then brings the lock file up to date.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const ROOT = new URL('../..', import.meta.url);

export function readManifest(path) {
  return JSON.parse(readFileSync(new URL(path, ROOT), 'utf8'));
}

export function readPackages() {
  return readdirSync(new URL('packages', ROOT)).map((name) => readManifest(`packages/${name}/package.json`));
}

/** What `packages` need from outside, by name. Throws where two of them want different versions: the root can name only one. */
export function dependenciesOf(packages) {
  const own = new Set(packages.map(({ name }) => name));
  const ranges = new Map();
  for (const { name: dependent, dependencies = {} } of packages)
    for (const [name, range] of Object.entries(dependencies)) {
      if (own.has(name)) continue;
      if ((ranges.get(name) ?? range) !== range)
        throw new Error(`${dependent} wants ${name} ${range}, but another package wants ${ranges.get(name)}`);
      ranges.set(name, range);
    }
  return Object.fromEntries([...ranges].sort(([a], [b]) => a.localeCompare(b, 'en')));
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const root = { ...readManifest('package.json'), dependencies: dependenciesOf(readPackages()) };
  writeFileSync(new URL('package.json', ROOT), `${JSON.stringify(root, null, 2)}\n`);
}
