// Checks whether the output of a package's script is up to date with the sources, so that packing need not run the
// script again. In a package's folder, run `node built.mjs record SCRIPT` after the script, and `node built.mjs ensure
// SCRIPT…` before packing.
import { execSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
/**
 * Each record is stored among the outputs of its script, so that it is deleted together with them, and restored
 * together with them from nx's cache.
 */
const RECORDS = { build: 'dist/sources.tsbuildinfo', bundle: 'bundle/sources.tsbuildinfo' };
/** The files outside the packages that a build reads. */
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

/**
 * Returns the directories of a package and of the workspace packages that it depends on. The dependencies count as
 * sources because their code is bundled into the package's commands.
 */
function withDependencies(directory) {
  const { dependencies = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const own = Object.keys(dependencies).filter((name) => name.startsWith('@seaworthy/'));
  return new Set([
    directory,
    ...own.flatMap((name) => [...withDependencies(join(directory, '..', name.split('/')[1]))]),
  ]);
}

/**
 * In the root of a package, the only folder that is searched is `src`. The other folders are either published unchanged
 * or not published at all.
 */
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
