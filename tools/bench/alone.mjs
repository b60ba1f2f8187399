import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const run = promisify(execFile);

/**
 * Separate benchmarks that measure one part of the system in isolation. Their output is included in the report
 * unchanged.
 */
const PARTS = [
  { part: 'the protocol', program: './commands/core.mjs' },
  // The largest log that fits into the time budget of the whole benchmark.
  { part: 'storage', program: './commands/storage.mjs', env: { SEAWORTHY_TEST_BENCH_OPEN_MIB: '256' } },
];

export async function measureParts(directory) {
  const measured = [];
  for (const { part, program, env } of PARTS) {
    const file = fileURLToPath(new URL(program, import.meta.url));
    const options = { env: { ...env, ...process.env } };
    const { stdout } = await run(process.execPath, ['--expose-gc', file, directory], options);
    measured.push({ part, lines: stdout.trimEnd().split('\n') });
  }
  return measured;
}
