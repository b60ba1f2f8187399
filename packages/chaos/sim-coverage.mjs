// Simulates seeds and prints which lines and branches of the packages they reached: `node sim-coverage.mjs [SEEDS] [--missed]`.
// With `--missed`, also every line that none of them reached.
import { fork } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { Session } from 'node:inspector/promises';
import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';

import { PHASES } from './dist/simulator/engine/world/phase.js';

const PACKAGES = ['core', 'storage-fs', 'replica', 'kv-server', 'client', 'transport-ws'];
const SCRIPT = /\/packages\/([\w-]+)\/dist\/(?!.*testing\/)(.*\.js)$/;

if (process.send === undefined) await measure(process.argv.slice(2));
else process.once('message', (seeds) => void simulateAll(seeds));

async function simulateAll({ from, to, step }) {
  const session = new Session();
  session.connect();
  await session.post('Profiler.enable');
  await session.post('Profiler.startPreciseCoverage', { callCount: false, detailed: true });
  const { simulate } = await import('./dist/seaworthy/simulation/simulate.js');
  const { choosePlan } = await import('./dist/seaworthy/simulation/choose-plan.js');
  const runs = [];
  for (let seed = from; seed <= to; seed += step) {
    const { verdict, violation, met } = await simulate(choosePlan(seed));
    if (violation !== null) console.log(`seed ${seed}: ${violation.property}: ${violation.message}`);
    runs.push({ verdict, met });
  }
  const { result } = await session.post('Profiler.takePreciseCoverage');
  const scripts = result.filter(({ url }) => SCRIPT.test(url));
  process.send({ scripts, runs }, () => process.exit());
}

async function measure(args) {
  const count = Number(args.find((arg) => !arg.startsWith('--')) ?? 1000);
  if (!Number.isInteger(count) || count < 1) throw new RangeError('expected a number of seeds from 1');
  const workers = Math.min(count, availableParallelism());
  const reports = await Promise.all(
    Array.from({ length: workers }, (_, index) => report({ from: index + 1, to: count, step: workers })),
  );
  const files = new Map();
  for (const { url, functions } of reports.flatMap(({ scripts }) => scripts))
    files.set(url, [...(files.get(url) ?? []), functions]);
  const totals = new Map(PACKAGES.map((name) => [name, { lines: 0, reached: 0, branches: 0, taken: 0 }]));
  for (const [url, runs] of [...files].sort(([a], [b]) => (a < b ? -1 : 1))) {
    const [, name, path] = SCRIPT.exec(url);
    const total = totals.get(name);
    if (total === undefined) continue;
    const text = await readFile(fileURLToPath(url), 'utf8');
    const isReached = reachedIn(text, runs);
    const branches = new Set(
      runs.flat().flatMap(({ ranges }) => ranges.map(({ startOffset }) => startOffset)),
    );
    total.branches += branches.size;
    for (const start of branches) total.taken += isReached[start];
    let start = 0;
    for (const [number, line] of text.split('\n').entries()) {
      const first = start + line.search(/\S/);
      start += line.length + 1;
      if (!/\w/.test(line) || /^\s*(\/\/|\/?\*)/.test(line)) continue;
      total.lines++;
      total.reached += isReached[first];
      if (isReached[first] === 0 && args.includes('--missed'))
        console.log(`${name}/${path}:${number + 1} ${line}`);
    }
  }
  console.log(`${count} seeds reached, of the code that simulated nodes load:`);
  for (const [name, { lines, reached, branches, taken }] of totals)
    console.log(
      `${name.padEnd(13)} ${share(reached, lines)} of ${lines} lines, ${share(taken, branches)} of ${branches} branches`,
    );
  printRuns(reports.flatMap(({ runs }) => runs));
}

function printRuns(runs) {
  const pairs = new Set(runs.flatMap(({ met }) => met));
  const faults = new Set([...pairs].map((pair) => pair.split(' × ')[0]));
  console.log(`and ${pairs.size} of ${faults.size * PHASES.length} pairs of a fault and a phase`);
  const count = (wanted) => runs.filter(({ verdict }) => verdict === wanted).length;
  console.log(`${count('valid')} valid, ${count('invalid')} invalid, ${count('unknown')} unknown`);
  if (count('invalid') > 0) process.exitCode = 1;
}

function report(seeds) {
  const child = fork(fileURLToPath(import.meta.url), {
    execArgv: [
      '--max-old-space-size=2048',
      '--max-semi-space-size=32',
      '--heap-growing-percent=400',
      '--single-threaded-gc',
    ],
  });
  return new Promise((resolve, reject) => {
    child.once('message', resolve);
    child.once('exit', (code) => reject(new Error(`a worker ended with ${code}`)));
    child.send(seeds);
  });
}

/**
 * For each character of `text`, 1 if any run executed it. In the coverage data, a nested range comes after the range
 * that contains it.
 */
function reachedIn(text, runs) {
  const reached = new Uint8Array(text.length + 1);
  for (const functions of runs) {
    const own = new Uint8Array(text.length + 1);
    for (const { ranges } of functions)
      for (const { startOffset, endOffset, count } of ranges)
        own.fill(count > 0 ? 1 : 0, startOffset, endOffset);
    for (let at = 0; at < own.length; at++) reached[at] |= own[at];
  }
  return reached;
}

function share(part, whole) {
  return `${((100 * part) / whole).toFixed(1).padStart(5)} %`;
}
