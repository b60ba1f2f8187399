// The package `seaworthy` contains all other packages, so it needs all of their dependencies. This program writes those
// dependencies into the root's package.json. Run `npm install` afterwards to update the lock file.
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const ROOT = new URL('../..', import.meta.url);

export function readManifest(path) {
  return JSON.parse(readFileSync(new URL(path, ROOT), 'utf8'));
}

export function readPackages() {
  return readdirSync(new URL('packages', ROOT)).map((name) => readManifest(`packages/${name}/package.json`));
}

/**
 * The external dependencies of `packages`, by name. Throws if two packages want different versions of a dependency,
 * because the root can list only one version.
 */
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
