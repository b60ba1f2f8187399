import { outputOf } from '@seaworthy/test-support/servers';

import { startSeaworthy } from '../clusters/seaworthy.mjs';
import { Rounds } from './rounds.mjs';

/** The check takes a minute, and then deletes its keys. */
const CHECK_MS = 150_000;

/** Runs the real `etcdctl check perf` once against three new nodes of each system. */
export async function measureCheckPerf({ directory, etcd, checkPerfLoad }) {
  const measured = new Rounds();
  for (const start of [startSeaworthy, etcd.start]) {
    const cluster = await start(directory);
    const args = ['--endpoints', cluster.endpoints.join(','), 'check', 'perf', '--load', checkPerfLoad];
    const printed = await outputOf(etcd.etcdctl.program, args, CHECK_MS);
    measured.add(`etcdctl check perf --load ${checkPerfLoad}`, cluster, readCheckPerf(printed));
    await cluster.stop();
  }
  return measured.rows();
}

/** The figures in the output of `etcdctl check perf`, whether it passed or failed. */
export function readCheckPerf(printed) {
  const slowest = /Slowest request took (?:too long: )?([\d.]+)s/.exec(printed);
  const rate = /Throughput (?:is|too low:) (\d+) writes/.exec(printed);
  if (slowest === null || rate === null)
    throw new Error(`etcdctl check perf printed no result: ${printed.slice(-400)}`);
  const errors = [...printed.matchAll(/^FAIL: ERROR\(.*\) -> (\d+)$/gm)];
  return {
    slowestMs: 1000 * Number(slowest[1]),
    perSecond: Number(rate[1]),
    errors: errors.reduce((total, [, count]) => total + Number(count), 0),
  };
}
