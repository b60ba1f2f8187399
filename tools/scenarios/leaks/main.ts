// The leak test: a cluster and a client must retain no more resources after 10 N rounds of a mixed load than after N
// rounds. See docs/internals/architecture.md#keeping-memory-flat.
//
// The test runs three servers with access control, and one client process, on the major version of Node.js that the
// server's container image has. V8's optimizing compilers are off, because the data that they collect would look like a
// leak. The load consists of rounds. In each round, a client puts, reads and lists the same keys, gets a change through
// a watch that stays open, opens and ends another watch, and uses a lease and a lock. Then a further client logs in and
// leaves behind a watch and a lease. Rounds go through the native protocol, HTTP, gRPC, etcd's JSON gateway and the
// line protocol, to every node. Meanwhile, an operator reads metrics, creates tokens and opens the stream of updates
// that the console uses. The connections do not use TLS.
//
// Each process is measured twice, after N rounds and after ten times as many, while its clients are still connected.
// Before each measurement, the test compacts the history, ends the logins, evicts the cached watch pages and collects
// the garbage. `verdict.ts` has the limits.
//
// A server's heap also grows once, by nearly as much as is allowed: V8 compiles code that seldom runs, and the buffers of
// recent messages and events fill with time. So if a heap has grown too much, the same load is repeated, and judged by
// the same limit. A leak continues at its rate.
//
//   flag                     meaning
//   `--rounds N`             the rounds through each API before the first measurement
//   `--minutes M`            sets N to the number of rounds that fit into a tenth of this time
//   `--api grpc,lines`       only these APIs, to find the one that leaks
//   `--snapshots DIRECTORY`  writes a heap snapshot of each process at both measurements, to compare in Chrome's
//                            DevTools
//   `--checkout DIRECTORY`   tests the server and the client of another built checkout
import { mkdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { positive } from '@seaworthy/test-support';
import { inDirectory, spawnProgram } from '@seaworthy/test-support/servers';

import { APIS } from '../clients/client.ts';
import { Cluster } from './cluster.ts';
import type { LoadOrder, LoadPlan, LoadResult } from './load.ts';
import type { Usage } from './probe.ts';
import { nodeOfImage, PROBED, ProbedProcess } from './probed-process.ts';
import { leaksOf, lineOf, type Measured } from './verdict.ts';

const REPOSITORY = fileURLToPath(new URL('../../../', import.meta.url));
const LOAD = fileURLToPath(new URL('load.ts', import.meta.url));
/** Some rounds may fail on a busy machine, but a load that mostly fails proves nothing. */
const MAX_FAILED_SHARE = 0.05;
/**
 * For how long a process that exceeds a limit is measured again. A leak persists, whereas the resources of a closing
 * connection are soon freed.
 */
const SETTLE_MS = 20_000;

const { values: flags } = parseArgs({
  options: {
    rounds: { type: 'string', default: '12' },
    minutes: { type: 'string' },
    api: { type: 'string', default: APIS.join(',') },
    checkout: { type: 'string', default: REPOSITORY },
    snapshots: { type: 'string' },
  },
});
const apis = APIS.filter((api) => flags.api.split(',').includes(api));
if (apis.length !== flags.api.split(',').length)
  throw new Error(`--api: expected some of ${APIS.join(', ')}`);
const firstPart: LoadOrder =
  flags.minutes === undefined
    ? { rounds: positive('--rounds', flags.rounds) }
    : { ms: (positive('--minutes', flags.minutes) * 60_000) / 10 };

await inDirectory(undefined, async (directory) => {
  const node = nodeOfImage();
  const cluster = await Cluster.start(node.program, resolve(REPOSITORY, flags.checkout), directory);
  const plan: LoadPlan = { apis, targets: cluster.targets };
  const client = new ProbedProcess(
    'client',
    spawnProgram(node.program, [...PROBED.nodeFlags, LOAD, JSON.stringify(plan)], PROBED),
  );
  const processes = [...cluster.nodes, client];
  console.log(`Node.js ${node.version}, through ${apis.join(', ')}`);
  try {
    const rounds = await runLoad(client, firstPart);
    const first = await measure(cluster, processes);
    await writeSnapshots(processes, 'before');
    const loadAndCompare = async (before: readonly Usage[]): Promise<Measured[]> => {
      await runLoad(client, { rounds: 9 * rounds });
      const found = await measure(cluster, processes);
      return await Promise.all(
        processes.map((each, at) =>
          settle(each, {
            name: each.name,
            before: before[at] as Usage,
            after: found[at]?.usage as Usage,
            cachedBytes: found[at]?.cachedBytes as number,
          }),
        ),
      );
    };
    let results = await loadAndCompare(first.map(({ usage }) => usage));
    const failing = results.filter((one) => leaksOf(one).length > 0);
    if (failing.length > 0 && failing.every(hasOnlyGrownItsHeap)) {
      console.log(
        [...results.map(lineOf), 'Repeating the load, to see whether the growth continues.'].join('\n'),
      );
      results = await loadAndCompare(results.map(({ after }) => after));
    }
    await writeSnapshots(processes, 'after');
    const leaks = results.flatMap(leaksOf);
    console.log([...results.map(lineOf), ...leaks.map((leak) => `LEAK in ${leak}`)].join('\n'));
    console.log(leaks.length === 0 ? 'Memory stayed flat.' : 'FAILED');
    process.exitCode = leaks.length === 0 ? 0 : 1;
  } finally {
    for (const each of processes) each.kill();
  }
});

/** Returns the number of rounds. */
async function runLoad(client: ProbedProcess, order: LoadOrder): Promise<number> {
  const begunAt = performance.now();
  const { rounds, failures, firstFailure } = await client.ask<LoadResult>('load', order);
  const seconds = Math.round((performance.now() - begunAt) / 1_000);
  console.log(
    `${rounds} rounds through each API in ${seconds} s${failures === 0 ? '' : `; ${failures} failed, the first with ${firstFailure}`}`,
  );
  if (failures > MAX_FAILED_SHARE * rounds * apis.length) throw new Error('too many rounds have failed');
  return rounds;
}

/**
 * Measures the resources that each process retains without its history and its watch pages, and the memory that those
 * pages used.
 */
async function measure(
  cluster: Cluster,
  processes: readonly ProbedProcess[],
): Promise<{ usage: Usage; cachedBytes: number }[]> {
  const usages = () => Promise.all(processes.map((each) => each.usage()));
  await cluster.compact();
  const withPages = await usages();
  await cluster.evictWatchPages();
  return (await usages()).map((usage, at) => ({
    usage,
    cachedBytes: bytesOf(withPages[at] as Usage) - bytesOf(usage),
  }));
}

async function settle(probed: ProbedProcess, measured: Measured): Promise<Measured> {
  const endsAt = performance.now() + SETTLE_MS;
  let latest = measured;
  while (leaksOf({ ...latest, cachedBytes: 0 }).length > 0 && performance.now() < endsAt)
    latest = { ...latest, after: await probed.usage() };
  return latest;
}

function hasOnlyGrownItsHeap(measured: Measured): boolean {
  const { before, after } = measured;
  return leaksOf({ ...measured, after: { ...after, heap: before.heap } }).length === 0;
}

function bytesOf({ heap, buffers }: Usage): number {
  return heap + buffers;
}

async function writeSnapshots(processes: readonly ProbedProcess[], when: string): Promise<void> {
  if (flags.snapshots === undefined) return;
  const directory = resolve(REPOSITORY, flags.snapshots);
  mkdirSync(directory, { recursive: true });
  for (const each of processes)
    await each.usage({ snapshot: join(directory, `${each.name}-${when}.heapsnapshot`) });
}
