// Builds the manual's site into store/site/html, with the API reference and the report of a stored run. Fails on a dead link.
// npx nx run tools:site [--port 4173] builds and serves it; npx nx run tools:site-build [--base /PATH/] only builds.
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { preview } from 'vite';
import { build } from 'vitepress';

import { deadLinks } from './dead-links.ts';
import { writeApiReference, writeReport } from './generated-pages.ts';

const HERE = fileURLToPath(new URL('.', import.meta.url));
const ROOT = join(HERE, '..', '..', '..');
const STORE = join(ROOT, 'store', 'site');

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
writeReport(join(STORE, 'public', 'report', 'index.html'), join(STORE, 'run'));
await build(HERE, { base });
const outDir = join(STORE, 'html');
const dead = deadLinks(outDir, base);
if (dead.length > 0) throw new Error(`dead links:\n${dead.join('\n')}`);
if (flags.serve)
  (
    await preview({ configFile: false, appType: 'mpa', base, build: { outDir }, preview: { port } })
  ).printUrls();
else console.log(`The site is in ${outDir}`);
