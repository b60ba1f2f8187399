// Combines all packages into the single package `seaworthy`, which has the four commands, and every package as an entry
// point. npm runs this script as `prepare` when it installs the repository from git, and when it packs the repository.
// The script does nothing during an ordinary install in a checkout, so that it does not slow that install down.
import { execSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { isBuilt } from './build/built.mjs';
import { publishedFiles } from './build/published-files.mjs';

const ROOT = fileURLToPath(new URL('..', import.meta.url));
const TARGET = join(ROOT, 'dist');
const PACKAGES = [
  'core',
  'porcupine',
  'transport-ws',
  'storage-fs',
  'replica',
  'client',
  'kv-server',
  'chaos',
];
/** Matches the specifiers with which the packages import each other. */
const SPECIFIER = new RegExp(`(['"])@seaworthy/(${PACKAGES.join('|')})(/[\\w./-]+)?\\1`, 'g');

const { npm_command: command, _PACOTE_NO_PREPARE_: cloned } = process.env;
if (cloned !== undefined || command === 'pack') makePackage();

function makePackage() {
  const folderOf = (name) => join(ROOT, 'packages', name);
  const isReady =
    PACKAGES.every((name) => isBuilt(folderOf(name))) && isBuilt(folderOf('kv-server'), 'bundle');
  // On Windows npx is a batch file, which needs a shell.
  if (!isReady) execSync('npx nx run-many -t build bundle', { cwd: ROOT, stdio: 'inherit' });
  rmSync(TARGET, { recursive: true, force: true });
  for (const name of PACKAGES) {
    const [from, to] = [folderOf(name), join(TARGET, name)];
    for (const path of ['package.json', ...publishedFiles(from).filter(isWanted)])
      cpSync(join(from, path), join(to, path));
    rename(to);
  }
}

/**
 * Leaves out TypeScript sources and source maps, because the compiled code is used. Other files among the sources are
 * kept, because they are read as they are.
 */
function isWanted(path) {
  return path.endsWith('.d.ts') || !/\.(?:ts|map)$/.test(path);
}

/** Rewrites the imports for the combined package, in which `@seaworthy/core` becomes `seaworthy/core`. */
function rename(directory) {
  for (const entry of readdirSync(directory, { withFileTypes: true, recursive: true })) {
    if (!entry.isFile() || !/\.(?:[cm]?js|d\.ts)$/.test(entry.name)) continue;
    const path = join(entry.parentPath, entry.name);
    const text = readFileSync(path, 'utf8');
    const renamed = text.replace(
      SPECIFIER,
      (_, quote, name, rest = '') => `${quote}seaworthy/${name}${rest}${quote}`,
    );
    if (renamed !== text) writeFileSync(path, renamed);
  }
}
