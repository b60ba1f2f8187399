// Bundles the script and the style sheet of a page into a TypeScript file that holds both as text, so that installed
// packages need no bundler. `npm ci` and every build regenerate the file.
import { createHash } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { build } from 'esbuild';

/**
 * Writes `target`. With `--check`, it only reports through the exit code whether the file is up to date.
 *
 * @param {{ root: string, page: string, target: string, command: string, hashes?: boolean }} options `root` is the
 * directory of the package, and `page` is the folder in it that holds `main.ts` and `page.css`. `target` is the file to
 * write. `command` is the command that generates it, for use in messages. `hashes` says whether to write hashes for a
 * Content-Security-Policy too.
 */
export async function bundlePage({ root, page, target, command, hashes = false }) {
  const parts = await bundleParts(join(root, page));
  const fresh = `// Made by ${command} from ${page}; not to be edited.
export const pageScript: string = ${literal(parts.pageScript)};
export const pageStyle: string = ${literal(parts.pageStyle)};
${hashes ? hashesOf(parts) : ''}`;
  const file = join(root, target);
  if (!process.argv.includes('--check')) return await writeFile(file, fresh);
  const stored = await readFile(file, 'utf8').catch(() => '');
  if (stored === fresh) return;
  console.error(`${target} is stale: run \`node ${command}\` in ${relative(process.cwd(), root) || '.'}`);
  process.exitCode = 1;
}

/** The script and the style of the page in a folder, with their hashes for a Content-Security-Policy. */
export async function bundleParts(folder) {
  const pageScript = await bundle(join(folder, 'main.ts'), 'script');
  const pageStyle = await bundle(join(folder, 'page.css'), 'style');
  return { pageScript, pageStyle, pageScriptHash: hash(pageScript), pageStyleHash: hash(pageStyle) };
}

async function bundle(entry, element) {
  const result = await build({
    entryPoints: [entry],
    bundle: true,
    write: false,
    minify: true,
    lineLimit: 160,
    format: 'iife',
    platform: 'browser',
    conditions: ['@seaworthy/source'],
    target: ['es2022', 'chrome110', 'firefox115', 'safari16.4'],
    charset: 'ascii',
    legalComments: 'none',
    tsconfigRaw: {},
  });
  const { text } = result.outputFiles[0];
  if (new RegExp(`</${element}|<!--`, 'i').test(text)) {
    throw new Error(
      `expected ${entry} to hold neither "</${element}" nor "<!--", which would end its element`,
    );
  }
  return text;
}

const literal = (text) => `\`${text.replace(/[\\`]|\$\{/g, (found) => `\\${found}`)}\``;
const hashesOf = ({ pageScriptHash, pageStyleHash }) =>
  `export const pageScriptHash: string = '${pageScriptHash}';
export const pageStyleHash: string = '${pageStyleHash}';
`;
const hash = (text) => `sha256-${createHash('sha256').update(text).digest('base64')}`;
