// Checks that the benchmarks still work, by running each once and briefly in a built checkout. Exits with 1 if any
// benchmark fails.
// node tools/bench/run-short.mjs [NAME…]
import { spawnSync } from 'node:child_process';

import { chosen } from './flags.mjs';
import { SHORT_RUNS } from './short-runs.mjs';

const names = process.argv.slice(2);
const runs = Object.fromEntries(Object.entries(SHORT_RUNS).map((run) => [run[0], run]));
// The storage benchmark reads 64 MiB of the log that it opens, so the log must be larger than that.
const env = { ...process.env, SEAWORTHY_TEST_BENCH_OPEN_MIB: '80' };
const outcomes = [];

for (const [name, args] of chosen('benchmarks', names.length > 0 ? names : undefined, runs)) {
  const began = performance.now();
  const { status } = spawnSync(`npm run bench -- ${name} ${args}`, {
    cwd: new URL('..', import.meta.url),
    env,
    shell: true,
    stdio: 'inherit',
  });
  outcomes.push(
    `${status === 0 ? 'ok' : 'FAILED'}: ${name}, ${Math.round((performance.now() - began) / 1000)} s`,
  );
  if (status !== 0) process.exitCode = 1;
}
console.log(`\n${outcomes.join('\n')}`);
