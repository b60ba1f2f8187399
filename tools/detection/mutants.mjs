// Mutation testing: applies one small change at a time, and prints which the simulator or a unit test catches.
// `node mutants.mjs --help` lists the options. Exits with 1 if too many go unnoticed.
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

import { build } from 'esbuild';

const here = dirname(fileURLToPath(import.meta.url));
const packages = join(here, '..', '..', 'packages');

async function load() {
  await mkdir(join(packages, 'chaos', 'node_modules'), { recursive: true });
  const folder = await mkdtemp(join(packages, 'chaos', 'node_modules', '.mutants-'));
  try {
    const outfile = join(folder, 'main.mjs');
    await build({
      entryPoints: [join(here, 'mutants', 'main.ts')],
      outfile,
      bundle: true,
      platform: 'node',
      format: 'esm',
      conditions: ['@seaworthy/source'],
      external: ['esbuild', 'typescript'],
      logLevel: 'error',
    });
    return await import(pathToFileURL(outfile).href);
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}

const { runMutants } = await load();
const interruption = new AbortController();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => interruption.abort());
try {
  process.exitCode = await runMutants(process.argv.slice(2), packages, interruption.signal, console.log);
} catch (error) {
  if (!interruption.signal.aborted) throw error;
  console.log('interrupted');
  process.exitCode = 130;
}
