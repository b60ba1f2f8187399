import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { median, round, sum } from '@seaworthy/test-support';

import { Answerer } from './process.mjs';

const OURS = fileURLToPath(new URL('answer.mjs', import.meta.url));
/** The time limit of one check in seconds, for both checkers. */
const TIME_LIMIT = 20;
const WARM_UP = 6;
/**
 * In a warm process, each log is checked this many times in a row, because the first check finds the CPU caches filled
 * by the other checker.
 */
const IN_A_ROW = 3;
const KV_LOGS = ['c01-ok', 'c01-bad', 'c10-ok', 'c10-bad', 'c50-ok', 'c50-bad'];

/** Returns a request for each log in Porcupine's test data that contains operations. */
function requests(testData) {
  const logs = readdirSync(join(testData, 'jepsen')).filter((file) => /^etcd_\d+\.log$/.test(file));
  const etcd = logs
    .filter((file) => readFileSync(join(testData, 'jepsen', file), 'utf8').includes(':invoke'))
    .map((file) => `etcd ${Number(file.slice(5, 8))}`);
  return { etcd, kv: KV_LOGS.map((name) => `kv ${name}`) };
}

/**
 * Runs this checker and Porcupine alternately on every log. The `warm` times come from processes that have checked all
 * logs before, and are the median of a few consecutive checks. The `cold` times come from fresh processes, which check
 * each log once. Throws if the verdicts of the two checkers differ.
 */
export async function compareLogs(go, rounds) {
  const groups = requests(go.testData);
  const ours = () =>
    new Answerer(process.execPath, ['--expose-gc', OURS, go.testData, String(TIME_LIMIT * 1_000)]);
  const pair = () => [ours(), go.start(TIME_LIMIT)];
  const timings = { warm: new Map(), cold: new Map() };
  const warm = pair();
  for (let at = -WARM_UP; at < rounds; at++) {
    await decide(warm, [...groups.etcd, ...groups.kv], IN_A_ROW, at < 0 ? undefined : timings.warm, at);
  }
  await Promise.all(warm.map((side) => side.end()));
  for (let at = 0; at < rounds; at++) {
    for (const group of Object.values(groups)) {
      const cold = pair();
      await decide(cold, group, 1, timings.cold, at);
      await Promise.all(cold.map((side) => side.end()));
    }
  }
  return summarize(groups, timings);
}

/** Sends each request to both checkers, one after the other. Their order alternates between rounds. */
async function decide([ours, go], lines, times, timings, at) {
  for (const line of lines) {
    const order = at % 2 === 0 ? [ours, go] : [go, ours];
    const answers = new Map();
    for (const side of order) answers.set(side, await side.ask(`${line} ${times}`));
    const [verdict, nanos] = answers.get(ours);
    const [goVerdict, goNanos] = answers.get(go);
    if (verdict !== goVerdict)
      throw new Error(`${line}: this checker says ${verdict}, Porcupine ${goVerdict}`);
    if (timings === undefined) continue;
    if (!timings.has(line)) timings.set(line, { verdict, ours: [], go: [] });
    timings.get(line).ours.push(nanos / 1e6);
    timings.get(line).go.push(goNanos / 1e6);
  }
}

function summarize({ etcd, kv }, timings) {
  const rows = [];
  for (const [state, byLine] of Object.entries(timings)) {
    const rowOf = (logs, lines) => {
      const ours = median(totals(byLine, lines, 'ours'));
      const theirs = median(totals(byLine, lines, 'go'));
      return { logs, state, 'ours ms': round(ours), 'Go ms': round(theirs), ratio: round(theirs / ours) };
    };
    rows.push(rowOf(`etcd, all ${etcd.length}`, etcd), rowOf(`kv, all ${kv.length}`, kv));
    for (const line of kv) rows.push(rowOf(line, [line]));
  }
  const files = [...timings.warm].map(([log, { verdict, ours, go }]) => ({
    log,
    verdict,
    'ours ms': round(median(ours)),
    'Go ms': round(median(go)),
  }));
  return { rows, files, slower: files.filter((file) => file['ours ms'] > file['Go ms']).length };
}

/** The total time of all the given requests, for each round. */
function totals(byLine, lines, side) {
  const all = lines.map((line) => byLine.get(line)[side]);
  return all[0].map((_, at) => sum(all.map((times) => times[at])));
}
