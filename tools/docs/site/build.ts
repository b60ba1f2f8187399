// Builds the manual's site into store/site/html, with the API reference and the report of a real run. Fails on a dead link.
// npx nx run tools:site [--port 4173] builds and serves it; npx nx run tools:site-build [--base /PATH/] only builds.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { preview } from 'vite';
import { build } from 'vitepress';

import { deadLinks } from './dead-links.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const ROOT = join(HERE, '..', '..', '..');
const STORE = join(ROOT, 'store', 'site');
const INVALID = 1;

const { values: flags } = parseArgs({
  options: {
    serve: { type: 'boolean', default: false },
    port: { type: 'string', default: '4173' },
    base: { type: 'string', default: '/' },
  },
});
const port = Number(flags.port);
if (!Number.isInteger(port) || port < 0 || port > 65_535)
  throw new RangeError(`--port: expected a port, got ${flags.port}`);
const base = `/${flags.base}/`.replaceAll(/\/+/g, '/');

rmSync(STORE, { recursive: true, force: true });
writeApiReference(join(STORE, 'public', 'api'));
writeReport(join(STORE, 'public', 'report', 'index.html'));
await build(HERE, { base });
const outDir = join(STORE, 'html');
const dead = deadLinks(outDir, base);
if (dead.length > 0) throw new Error(`dead links:\n${dead.join('\n')}`);
if (flags.serve)
  (
    await preview({ configFile: false, appType: 'mpa', base, build: { outDir }, preview: { port } })
  ).printUrls();
else console.log(`The site is in ${outDir}`);

function writeApiReference(out: string): void {
  const typedoc = join(ROOT, 'node_modules', 'typedoc', 'bin', 'typedoc');
  const options = join(ROOT, '.config', 'typedoc.json');
  execFileSync(process.execPath, [typedoc, '--options', options, '--out', out, '--logLevel', 'Error'], {
    stdio: 'inherit',
  });
}

/** Runs the deliberately naive replication scheme, so that the report has a violation to look at. */
function writeReport(file: string): void {
  const runs = join(STORE, 'runs');
  const command = join(ROOT, 'packages', 'chaos', 'bin', 'seaworthy-chaos.js');
  // A run may miss the violation by chance, so up to three are made.
  const options =
    '--system naive --env proxies --nodes 3 --nemesis partition-leader,kill --rate 50 --time-limit 12s --seed 1 --test-count 3';
  const args = [command, 'run', ...options.split(' '), '--store', runs];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  if (status !== INVALID)
    throw new Error(`the run for the report ended with ${status}, not INVALID:\n${stdout}${stderr}`);
  cpSync(join(runs, 'latest', 'index.html'), file);
}
