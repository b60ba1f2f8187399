// Measures the speed of the checker. Prints tables, and writes their rows to a JSON file.
//   1. Registers with unique values, both correct and with one stale read. It times the first check in a fresh process,
//      without and with explanations, and the median of further checks in the same process. Target: a verdict in under
//      50 ms.
//   2. A million operations, on one register and on 1,000 keys, in fresh processes. It measures the time of the first
//      check, and the peak memory of the process, including the history. Target: under 1 s and under 1 GiB.
//   3. The logs from Porcupine's tests. It times only the search, without fast paths, explanations and reading.
//      Porcupine, with its own models and readers in Go, is timed alternately in the same run. Both checkers collect
//      their garbage before each check, which is not timed. Target: at least 3 times as fast as Porcupine.
//   4. With --long: how the cost grows up to ten million operations.
//   5. With --long: the histories of item 1, checked by the search alone and by Porcupine.
//   6. A million transactions of simulated databases, read from a file and checked at all levels in a fresh process.
//      Targets: at most 3 times as long as JSON.parse of the lines, and under 1 GiB; at most 12 times as long as a
//      tenth of the transactions; and at most twice as long with 100 sessions as with 10. --keep leaves the histories
//      in a folder.
// npx nx run tools:bench checker [--rounds 9] [--porcupine DIR] [--long] [--json FILE]
//   [--only linearizability|isolation] [--transactions 1000000] [--keep DIR]
import { mkdir, writeFile } from 'node:fs/promises';
import { availableParallelism, cpus } from 'node:os';
import { dirname } from 'node:path';
import { parseArgs } from 'node:util';

import { buildGoPorcupine } from '../checker/go-porcupine.mjs';
import { measureGrid, measureGrowth, measureLarge, measureSearch } from '../checker/registers.mjs';
import { compareLogs } from '../checker/logs.mjs';
import { measureTransactions } from '../checker/transactions.mjs';

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '9' },
    porcupine: { type: 'string' },
    long: { type: 'boolean', default: false },
    only: { type: 'string' },
    transactions: { type: 'string', default: '1000000' },
    keep: { type: 'string' },
    json: { type: 'string', default: 'store/bench-checker.json' },
  },
});
const [rounds, transactions] = ['rounds', 'transactions'].map((name) => {
  const count = Number(flags[name]);
  if (!Number.isSafeInteger(count) || count < 1)
    throw new RangeError(`--${name}: expected 1 or more, got ${flags[name]}`);
  return count;
});
if (![undefined, 'linearizability', 'isolation'].includes(flags.only))
  throw new RangeError(`--only: expected linearizability or isolation, got ${flags.only}`);

const machine = `${availableParallelism()} × ${cpus()[0]?.model}, Node ${process.version}`;
console.log(machine);
const report = { machine, rounds };

function show(title, rows) {
  console.log(`\n${title}`);
  console.table(rows);
}

async function benchLinearizability() {
  const go = await buildGoPorcupine(flags.porcupine ?? process.env.PORCUPINE_CHECKOUT);
  try {
    report.grid = await measureGrid(Math.min(rounds, 3));
    show(
      '1. Registers with unique values, first check of a process (asked: decided in under 50 ms)',
      report.grid,
    );
    report.large = await measureLarge(Math.min(rounds, 3));
    show('2. A million operations in a fresh process (asked: under 1 s and 1 GiB)', report.large);
    if (go.skipped === undefined) {
      report.logs = await compareLogs(go, rounds);
      show(`3. This checker's search against ${go.name} (asked: ratio of 3)`, report.logs.rows);
      console.log(
        `All verdicts agree; warm, ${report.logs.slower} of ${report.logs.files.length} logs take longer than in Go.`,
      );
    } else {
      report.logs = { skipped: go.skipped };
      console.log(`\n3. Go Porcupine skipped: ${go.skipped}`);
    }
    if (flags.long) {
      report.growth = await measureGrowth();
      show(
        '4. Growth: the time divided by n log2 n; the same in all rows if it grows like that',
        report.growth.rows,
      );
      console.log(
        `time ~ n^${report.growth.exponent}; n log n itself is n^${report.growth.expected} between these sizes`,
      );
      report.search = await measureSearch(go.skipped === undefined ? go : undefined);
      show('5. The same histories as in 1., by the search alone, at most 20 s', report.search);
    }
  } finally {
    await go.remove?.();
  }
}

async function benchIsolation() {
  report.isolation = await measureTransactions({
    transactions,
    rounds: Math.min(rounds, 3),
    keep: flags.keep,
  });
  const { rows, growth, sessions } = report.isolation;
  show('6. Transactions, read and judged (asked: ratio to JSON.parse of at most 3, under 1 GiB)', rows);
  console.log(`Ten times the size takes ${growth} times as long (asked: at most 12).`);
  console.log(`100 sessions take ${sessions} times as long as 10 (asked: at most 2).`);
}

if (flags.only !== 'isolation') await benchLinearizability();
if (flags.only !== 'linearizability') await benchIsolation();
await mkdir(dirname(flags.json), { recursive: true });
await writeFile(flags.json, `${JSON.stringify(report, null, 2)}\n`);
console.log(`\nWritten to ${flags.json}`);
