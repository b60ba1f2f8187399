import { setTimeout as sleep } from 'node:timers/promises';

import { withDeadline } from '@seaworthy/test-support';

import { exactCpuSeconds } from '../usage.mjs';

export const MAX_RATIO = 2;
const ROUNDS = 3;
/**
 * If the cost of a row seems to grow, the row gets up to this many rounds, to outlast a snapshot or a garbage
 * collection.
 */
const MAX_ROUNDS = 30;
const ROUND_MS = 70;
/** No further round begins after this time. */
const ROW_MS = 2500;
export const TIMEOUT_MS = 180_000;

/**
 * Measures a benchmark row, `{ name, run, per?, maxRatio? }`, on the small and the large server. If the row's work naturally grows
 * with one of the sizes, `per` names that size, and the ratio compares the cost per item.
 */
export async function measure(row, servers) {
  try {
    return await withDeadline(row.name, bestOfRounds(row, servers), { timeoutMs: TIMEOUT_MS });
  } catch (cause) {
    throw new Error(`${row.name} failed`, { cause });
  }
}

/** Background work can only add CPU time, so the cheapest round is the most accurate. */
async function bestOfRounds(row, servers) {
  // A pass over all keys takes seconds, and warms itself up.
  const count = row.per === 'keys' ? 1 : await warmUp(row, servers);
  const end = performance.now() + ROW_MS;
  const seconds = servers.map(() => Infinity);
  for (let round = 1; ; round++) {
    for (const [at, server] of servers.entries())
      seconds[at] = Math.min(seconds[at], await cpuPerOperation(row, server, count));
    const [small, large] = servers.map(({ sizes }, at) => seconds[at] / (row.per ? sizes[row.per] : 1));
    const ratio = large / small;
    const grows = ratio > (row.maxRatio ?? MAX_RATIO);
    if (round >= (grows ? MAX_ROUNDS : ROUNDS) || performance.now() > end)
      return { row, seconds, ratio, grows, holdsMs: await holdsOf(row, servers) };
  }
}

/**
 * Measures how long a row blocks the event loop. This needs a separate run, because the probe uses more CPU time than
 * most operations.
 */
function holdsOf(row, servers) {
  return Promise.all(servers.map((server) => server.probe.longestHoldMs(() => row.run(server))));
}

/**
 * Returns how many operations fit into a round. Both servers run the same number of operations, so that they are
 * equally warm.
 */
async function warmUp(row, servers) {
  for (const server of servers) await row.run(server);
  let count = 0;
  for (const end = performance.now() + ROUND_MS; performance.now() < end; count++)
    for (const server of servers) await row.run(server);
  return Math.max(count, 1);
}

async function cpuPerOperation(row, server, count) {
  const before = await settledCpuSeconds(server);
  for (let done = 0; done < count; done++) await row.run(server);
  return ((await settledCpuSeconds(server)) - before) / count;
}

/** The kernel's figure lags behind while a thread is still running. */
async function settledCpuSeconds({ pid }) {
  await sleep(1);
  return exactCpuSeconds(pid);
}
