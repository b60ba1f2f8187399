import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { median, round } from '@seaworthy/test-support';

import { runFresh } from './process.mjs';

const VALID = { model: 'list-append', level: 'strict-serializable', sessions: 10, anomalies: 0 };

/**
 * The histories to measure. `anomalies` is the number of transactions that each of the database's faults affects. Not
 * all of those transactions produce an anomaly.
 */
function histories(transactions) {
  const valid = { ...VALID, transactions };
  return {
    valid,
    anomalies: { ...valid, anomalies: 50 },
    'snapshot-isolation': { ...valid, level: 'strong-snapshot-isolation' },
    'read-committed': { ...valid, level: 'strong-read-committed' },
    '100-sessions': { ...valid, sessions: 100 },
    tenth: { ...valid, transactions: Math.ceil(transactions / 10) },
    'rw-register': { ...valid, model: 'rw-register' },
  };
}

/**
 * Reads and checks histories of simulated databases, each in fresh processes. Throws if the checker reports a violation
 * for a fault-free database at that database's own isolation level, or finds no violation in the other histories.
 *
 * @param keep a folder in which the histories are kept, so that the next run can reuse them.
 */
export async function measureTransactions({ transactions, rounds, keep }) {
  const folder = keep ?? (await mkdtemp(join(tmpdir(), 'seaworthy-bench-checker-')));
  await mkdir(folder, { recursive: true });
  const rows = {};
  try {
    for (const [name, history] of Object.entries(histories(transactions))) {
      const file = join(folder, `${name}-${history.transactions}.jsonl`);
      if (!existsSync(file)) {
        await runFresh('write-transactions.mjs', { ...history, file: `${file}.part` }, ['--import', 'tsx']);
        await rename(`${file}.part`, file);
      }
      rows[name] = await measure(name, { ...history, file }, rounds);
      if (keep === undefined) await rm(file);
    }
  } finally {
    if (keep === undefined) await rm(folder, { recursive: true, force: true });
  }
  const total = (name) => rows[name]['read ms'] + rows[name]['check ms'];
  return {
    rows,
    growth: round(total('valid') / total('tenth')),
    sessions: round(total('100-sessions') / total('valid')),
  };
}

async function measure(name, history, rounds) {
  const runs = [];
  for (let at = 0; at < rounds; at++) runs.push(await runFresh('measure-transactions.mjs', history));
  const [{ verdict, proved, holds, ok }] = runs;
  const isRight = history.anomalies > 0 ? verdict === 'invalid' : holds.includes(history.level);
  if (!isRight) throw new Error(`${name}: unexpected result ${JSON.stringify(runs[0])}`);
  const of = (figure) => round(median(runs.map(figure)));
  return {
    transactions: history.transactions,
    ok,
    verdict: proved ? 'proved' : verdict,
    'JSON.parse ms': of(({ parseMs }) => parseMs),
    'read ms': of(({ readMs }) => readMs),
    'check ms': of(({ checkMs }) => checkMs),
    ratio: of(({ parseMs, readMs, checkMs }) => (readMs + checkMs) / parseMs),
    'peak MiB': of(({ peakMib }) => peakMib),
  };
}
