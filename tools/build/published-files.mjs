// Lists the files that a package publishes, according to `files` in its manifest. It gives the same list as `npm pack`,
// without making the archive.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

/** The files in the folders that `files` names, relative to the package and with forward slashes. */
export function publishedFiles(directory) {
  const { files } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
  const excluded = files.filter((entry) => entry.startsWith('!')).map((entry) => toRegExp(entry.slice(1)));
  return files
    .filter((entry) => !entry.startsWith('!') && existsSync(join(directory, entry)))
    .flatMap((entry) => filesAt(directory, entry))
    .filter((path) => !excluded.some((pattern) => pattern.test(path)))
    .sort();
}

function filesAt(directory, entry) {
  if (statSync(join(directory, entry)).isFile()) return [entry];
  // An example may have installed packages of its own, which are not published.
  return readdirSync(join(directory, entry))
    .filter((name) => name !== 'node_modules')
    .flatMap((name) => filesAt(directory, `${entry}/${name}`));
}

const GLOB_SYNTAX = { '**/': '(?:.*/)?', '*': '[^/]*', '.': '\\.', '{': '(?:', ',': '|', '}': ')' };

/** A glob that matches a folder also matches all that is in it. */
function toRegExp(glob) {
  return new RegExp(`^${glob.replaceAll(/\*\*\/|[*.{,}]/g, (token) => GLOB_SYNTAX[token])}(?:/|$)`);
}
