// Builds only what `chaos:test` runs: the JavaScript of the packages, and the bundles of the server. A later `tsc -b`
// still type-checks the code that was compiled here.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { bundleLaunched } from './command/bundle.mjs';

const cwd = fileURLToPath(new URL('../..', import.meta.url));
const PAGES = ['porcupine/build-picture.mjs', 'kv-server/build-page.mjs', 'chaos/build-report.mjs'];

async function run(command) {
  const [status] = await once(spawn(command, { cwd, shell: true, stdio: 'inherit' }), 'exit');
  if (status !== 0) process.exit(status ?? 1);
}

for (const page of PAGES) await import(`../../packages/${page}`);
await Promise.all([run('tsc -b packages/chaos --noCheck'), run('node packages/kv-server/bundle.mjs')]);
const server = join(cwd, 'packages', 'kv-server');
await bundleLaunched(server, join(server, 'dist', 'command'));
