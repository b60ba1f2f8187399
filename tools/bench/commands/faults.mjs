// How long `startSystem` takes beside `docker compose up --wait`, and how long a cut and a heal take. It needs Compose 2 or later.
// npx nx run tools:bench faults [--rounds 3]
import { execFileSync, spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { startSystem } from '@seaworthy/chaos/runner';

import { median } from '../numbers.mjs';

const { values: flags } = parseArgs({ options: { rounds: { type: 'string', default: '3' } } });
const FILE = fileURLToPath(new URL('../../../packages/chaos/examples/orders/compose.yml', import.meta.url));
const CUTS = 10;

const [program, ...words] =
  spawnSync('docker', ['compose', 'version']).status === 0 ? ['docker', 'compose'] : ['docker-compose'];
const compose = (...args) =>
  execFileSync(
    program,
    [...words, '--file', FILE, '--project-name', `seaworthy-bench-${process.pid}`, ...args],
    { stdio: 'pipe' },
  );

const samples = {};
async function time(name, act) {
  const begin = performance.now();
  const result = await act();
  (samples[name] ??= []).push(performance.now() - begin);
  return result;
}

try {
  compose('build');
  for (let round = 0; round < Number(flags.rounds); round++) {
    // The runner always builds, so that it tests today's sources.
    for (const up of ['up --wait', 'up --wait --build']) {
      await time(up, () => compose(...up.split(' ')));
      compose('down', '--volumes', '--timeout', '0');
    }
    const shop = await time('startSystem', () => startSystem({ compose: FILE }));
    for (let cut = 0; cut < CUTS; cut++) {
      await time('cut', () => shop.inject('partition', { between: ['worker', 'db'] }));
      await time('heal', () => shop.heal());
    }
    await time('stop', () => shop.stop());
  }
} finally {
  compose('down', '--volumes', '--timeout', '0', '--rmi', 'local');
}
for (const [name, all] of Object.entries(samples)) {
  const ratio = name.startsWith('up')
    ? `; startSystem takes ${(median(samples.startSystem) / median(all)).toFixed(2)} times that`
    : '';
  console.log(
    `${name}: median ${Math.round(median(all))} ms, at most ${Math.round(Math.max(...all))} ms${ratio}`,
  );
}
