// Tells whether what a script of a package has made is as new as the sources, so that packing need not run it again.
// In a package's folder: `node built.mjs record SCRIPT` after the script, and `node built.mjs ensure SCRIPT…` before packing.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/** A record lies among the outputs of its script, so that it is deleted, and restored from nx's cache, with them. */
const RECORDS = { build: 'dist/sources.tsbuildinfo', bundle: 'bundle/sources.tsbuildinfo' };
/** What a build reads outside the packages. */
const SHARED = ['package-lock.json', 'tsconfig.base.json', 'tools/build/command'];
const SHARED_BY_BUNDLES = ['docker/Dockerfile', 'docker/image'];
const NO_SOURCE = /^(?:node_modules|dist)$|^\.|\.(?:test\.ts|generated\.ts|md|tsbuildinfo|tgz)$/;

/** Whether `script` of the package in `directory` has run since its sources last changed. */
export function isBuilt(directory, script = 'build') {
  const record = join(directory, RECORDS[script]);
  return existsSync(record) && readFileSync(record, 'utf8') === hashOfSources(directory, script);
}

function hashOfSources(directory, script) {
  const shared = [...SHARED, ...(script === 'bundle' ? SHARED_BY_BUNDLES : [])].map((path) =>
    join(ROOT, path),
  );
  const hash = createHash('sha256');
  for (const file of [...shared, ...withDependencies(directory)].flatMap(sourcesAt))
    hash.update(`${relative(ROOT, file)}\0`).update(readFileSync(file));
  return hash.digest('hex');
}

/** The commands of a package are bundles, which hold the code of its dependencies. */
function withDependencies(directory) {
  const { dependencies = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const own = Object.keys(dependencies).filter((name) => name.startsWith('@seaworthy/'));
  return new Set([
    directory,
    ...own.flatMap((name) => [...withDependencies(join(directory, '..', name.split('/')[1]))]),
  ]);
}

/** At the top of a package, only `src` is entered: the other folders are published as they are, or not at all. */
function sourcesAt(path) {
  if (!statSync(path).isDirectory()) return [path];
  const isPackage = existsSync(join(path, 'package.json'));
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => !NO_SOURCE.test(entry.name) && (!isPackage || entry.isFile() || entry.name === 'src'))
    .map(({ name }) => join(path, name))
    .sort()
    .flatMap(sourcesAt);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const [command, ...scripts] = process.argv.slice(2);
  const directory = process.cwd();
  for (const script of scripts) {
    if (command === 'record') writeFileSync(RECORDS[script], hashOfSources(directory, script));
    else if (!isBuilt(directory, script)) execSync(`npm run ${script}`, { stdio: 'inherit' });
  }
}
