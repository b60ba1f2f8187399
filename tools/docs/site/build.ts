// Builds the manual's site into store/site/html, with the API reference and the report of a stored run. Fails on a dead link.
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
  const program = ['--import', 'tsx', join(HERE, 'api-reference.ts')];
  execFileSync(process.execPath, [...program, '--out', out, '--logLevel', 'Error'], {
    stdio: 'inherit',
  });
}

/** Analyzes a stored run of the deliberately naive store, so that the report has a violation to look at. */
function writeReport(file: string): void {
  // The analysis writes into the run's folder.
  const run = join(STORE, 'run');
  cpSync(join(HERE, 'testdata', 'naive-run'), run, { recursive: true });
  const command = join(ROOT, 'packages', 'chaos', 'bin', 'seaworthy-chaos.js');
  const { status, stdout, stderr } = spawnSync(process.execPath, [command, 'analyze', run], {
    encoding: 'utf8',
  });
  if (status !== INVALID)
    throw new Error(`the analysis for the report ended with ${status}, not INVALID:\n${stdout}${stderr}`);
  cpSync(join(run, 'index.html'), file);
}
