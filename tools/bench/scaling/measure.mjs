import { setTimeout as sleep } from 'node:timers/promises';

import { inParallel, withDeadline } from '@seaworthy/test-support';

import { exactCpuSeconds } from '../usage.mjs';

export const MAX_RATIO = 2;
const ROUNDS = 3;
/**
 * If the cost of a row seems to grow, the row gets up to this many rounds, to outlast a snapshot or a garbage
 * collection.
 */
const MAX_ROUNDS = 30;
/** No further round begins after this time. */
const ROW_MS = 2500;
export const TIMEOUT_MS = 180_000;
/** How often a row runs to warm up, if that is not limited by time. */
const WARM_UP_RUNS = 3;
/**
 * Under load, a row first runs this many operations, or for the time of this many rounds. V8's compilers would
 * otherwise use more CPU time than the first rows of a new server.
 */
const HOT = { operations: 8000, rounds: 15 };
/** A server is quiet if it uses so little CPU time in a period, which is longer than that between etcd's commits. */
const [QUIET_SECONDS, QUIET_MS] = [0.005, 120];
/** The gRPC status with which an older etcd answers a newer method. */
const UNIMPLEMENTED = 12;

/**
 * Measures a benchmark row, `{ name, run, per?, maxRatio? }`, on the small and the large server. If the row's work naturally grows
 * with one of the sizes, `per` names that size, and the ratio compares the cost per item. `load` is
 * `{ inFlight, roundMs }`.
 */
export async function measure(row, servers, load) {
  const work = async () => ({
    ...(await bestOfRounds(row, servers, load)),
    holdsMs: await holdsOf(row, servers),
  });
  return await named(row.name, work());
}

/** The CPU seconds that a small and a large etcd need for a row's operation. Undefined if etcd does not have it. */
export async function measureEtcd(row, servers, load) {
  if (row.onEtcd === undefined || servers.length === 0) return undefined;
  const work = bestOfRounds({ ...row, run: row.onEtcd, maxRatio: Infinity }, servers, load).catch((error) => {
    if (error.code !== UNIMPLEMENTED) throw error;
  });
  return (await named(`${row.operation} on etcd`, work))?.seconds;
}

async function named(name, work) {
  try {
    return await withDeadline(name, work, { timeoutMs: TIMEOUT_MS });
  } catch (cause) {
    throw new Error(`${name} failed`, { cause });
  }
}

/** Background work can only add CPU time, so the cheapest round is the most accurate. */
async function bestOfRounds(row, servers, { inFlight, roundMs }) {
  const width = row.isSerial || inFlight === 1 ? 1 : await widthOf(row, servers, inFlight, roundMs);
  // A pass over all keys takes seconds, and warms itself up.
  const count = row.per === 'keys' ? 1 : await warmUp(row, servers, width, roundMs);
  const end = performance.now() + ROW_MS;
  const seconds = servers.map(() => Infinity);
  for (let round = 1; ; round++) {
    for (const [at, server] of servers.entries())
      seconds[at] = Math.min(seconds[at], await cpuPerOperation(row, server, count, width));
    const [small, large] = servers.map(({ sizes }, at) => seconds[at] / (row.per ? sizes[row.per] : 1));
    const ratio = large / small;
    const grows = ratio > (row.maxRatio ?? MAX_RATIO);
    if (
      round >= (grows ? MAX_ROUNDS : ROUNDS) ||
      (performance.now() > end && !(row.before && round < ROUNDS))
    )
      return { row, seconds, ratio, grows };
  }
}

/**
 * Measures how long a row blocks the event loop. This needs a separate run, because the probe uses more CPU time than
 * most operations.
 */
function holdsOf(row, servers) {
  return Promise.all(
    servers.map(async (server) => {
      await row.before?.(server);
      return await server.probe.longestHoldMs(() => row.run(server));
    }),
  );
}

/** A slow operation gets fewer in flight, since they would only wait for each other and lengthen the round. */
async function widthOf(row, servers, inFlight, roundMs) {
  let fastestMs = Infinity;
  for (let left = WARM_UP_RUNS; left > 0; left--) {
    const start = performance.now();
    await row.run(servers.at(-1));
    fastestMs = Math.min(fastestMs, performance.now() - start);
  }
  return Math.min(inFlight, Math.ceil(roundMs / fastestMs));
}

/**
 * Returns how many operations fit into a round. Both servers run the same number of operations, so that they are
 * equally warm.
 */
async function warmUp(row, servers, width, roundMs) {
  if (row.before) {
    for (let left = WARM_UP_RUNS; left > 0; left--)
      for (const server of servers) await row.before(server).then(() => row.run(server));
    return 1;
  }
  const runOnEach = async () => {
    for (const server of servers) await inParallel(width, width, () => row.run(server));
  };
  await runOnEach();
  const hotBy = performance.now() + HOT.rounds * roundMs;
  for (let done = 0; width > 1 && done < HOT.operations && performance.now() < hotBy; done += width)
    await runOnEach();
  let count = 0;
  for (const end = performance.now() + roundMs; performance.now() < end; count += width) await runOnEach();
  return Math.max(count, 1);
}

async function cpuPerOperation(row, server, count, width) {
  if (row.before) {
    await row.before(server);
    await untilQuiet(server);
  }
  const before = await settledCpuSeconds(server);
  await inParallel(count, width, () => row.run(server));
  // A large change leaves work behind, such as etcd's commit to its database.
  if (row.before) await untilQuiet(server);
  return ((await settledCpuSeconds(server)) - before) / count;
}

async function untilQuiet({ pid }) {
  for (let last = -Infinity, now; (now = exactCpuSeconds(pid)) - last > QUIET_SECONDS; last = now)
    await sleep(QUIET_MS);
}

/** The kernel's figure lags behind while a thread is still running. */
async function settledCpuSeconds({ pid }) {
  await sleep(1);
  return exactCpuSeconds(pid);
}
