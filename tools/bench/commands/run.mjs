// Where the time of `nx run chaos:test` goes: seconds and CPU seconds for each phase and each kind of fault.
// npx nx run tools:bench run [--in CHECKOUT] [OPTIONS OF THE RUN…]
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

import { COLUMNS, sampleCpu } from '../run-cost/cpu-sampler.mjs';
import { spansOf } from '../run-cost/spans.mjs';

const args = process.argv.slice(2);
const cwd =
  args[0] === '--in' ? resolve(args.splice(0, 2)[1]) : fileURLToPath(new URL('../../..', import.meta.url));
const stop = sampleCpu();
const [status] = await once(
  spawn('npx', ['nx', 'run', 'chaos:test', ...args], { cwd, stdio: 'inherit' }),
  'exit',
);
const samples = stop();
if (status !== 0) process.exitCode = 1;

const sampleAt = (time) => samples.find(({ at }) => at >= time) ?? samples.at(-1);
const [from, to] = [samples[0].at, samples.at(-1).at];
const rows = new Map();
for (const span of [...spansOf(join(cwd, 'store/latest'), from, to), { name: 'all', from, to }]) {
  const cpu = COLUMNS.map((kind) => sampleAt(span.to)[kind] - sampleAt(span.from)[kind]);
  const row = [1, (span.to - span.from) / 1000, ...cpu];
  rows.set(
    span.name,
    row.map((value, at) => value + (rows.get(span.name)?.[at] ?? 0)),
  );
}
const line = (name, cells) => console.log(name.padEnd(28) + cells.map((cell) => cell.padStart(9)).join(''));
line('', ['', '', 'CPU s of']);
line('', ['times', 'seconds', ...COLUMNS]);
for (const [name, [times, ...seconds]] of rows)
  line(name, [String(times), ...seconds.map((each) => each.toFixed(1))]);
