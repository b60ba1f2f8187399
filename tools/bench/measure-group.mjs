import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';

import { median, round } from '@seaworthy/test-support';

import { Loader, loadMicros, serverMicros } from './load/loader.mjs';

/** The load that warms up the servers' code before anything is measured. */
const WARM_UP = { mix: { put: 1 }, inFlight: 256 };

/**
 * Measures the shapes of a group on fresh clusters. The systems take turns in each round, so that other activity on the
 * machine affects all of them. Every system has its own load program, which keeps its connections open.
 *
 * @param starters functions that each start a cluster in a directory.
 * @param options.basicStores additional systems for the shapes of the set `basic`. If such a system fails, it is left
 * out from then on.
 * @param options.heats the loads that warm up each cluster, each for `heatSeconds`. Afterwards, the cluster's
 * `afterHeat` is called if it is defined.
 * @returns for every shape, its name and each system's figures from {@link summarize}.
 */
export async function measureGroup(starters, shapes, options) {
  const { directory, heatSeconds, heats = [WARM_UP], basicStores = [], onRow, onFailure } = options;
  const folder = await mkdtemp(join(directory, 'group-'));
  const systems = [
    ...starters.map((start) => ({ start })),
    ...basicStores.map((store) => ({ ...store, basic: true })),
  ];
  const inTurn = async (chosen, act) => {
    for (const system of chosen.filter(({ failed }) => !failed))
      await act(system).catch(async (error) => {
        if (!system.basic) throw error;
        system.failed = true;
        onFailure(system.label, error);
        await stopSystem(system);
      });
  };
  const rows = [];
  try {
    await inTurn(systems, async (system) => {
      system.cluster = await system.start(folder);
      system.loader = await Loader.start(system.cluster);
    });
    await inTurn(systems, async ({ cluster, loader, heatFactor = 1 }) => {
      for (const plan of heats)
        await loader.run({ ...plan, rounds: 1, warmupSeconds: 0, seconds: heatFactor * heatSeconds });
      cluster.afterHeat?.();
    });
    for (const shape of shapes) {
      const basic = shape.sets?.includes('basic') ?? false;
      const chosen = systems.filter((each) =>
        each.basic ? basic : !shape.without.includes(each.cluster.name),
      );
      const figures = await measureShape(shape, (act) => inTurn(chosen, act), { ...options, rows });
      rows.push({ shape: shape.name, plan: shape.plan, basic, systems: figures });
      onRow?.(rows.at(-1));
    }
    return rows;
  } finally {
    for (const system of systems) await stopSystem(system);
    await rm(folder, { recursive: true, force: true });
  }
}

async function stopSystem({ loader, cluster }) {
  await loader?.stop();
  await cluster?.stop();
}

/** @param inTurn calls a function for each system, one after the other. */
async function measureShape(shape, inTurn, { rounds, seconds, warmupSeconds, rows }) {
  const measured = new Map();
  await inTurn(async (system) => {
    const plan = { ...planFor(shape, system.cluster.name, rows), rounds: 1, warmupSeconds: 0 };
    measured.set(system, { plan, runs: [] });
    // Gets accept any value, so the store needs to be filled only once for all of them.
    const fill = system.filled && !expectsValues(plan) ? false : plan.fill;
    const { result } = await system.loader.run({ ...plan, fill, seconds: warmupSeconds });
    system.filled ||= result.fillSeconds !== null;
  });
  for (let number = 0; number < rounds; number++)
    await inTurn(async (system) => {
      const { plan, runs } = measured.get(system);
      const seed = expectsValues(plan) ? plan.seed : number + 2;
      runs.push(await system.loader.run({ ...plan, seconds, fill: false, seed }));
    });
  const figures = {};
  await inTurn(async (system) => {
    const { plan, runs } = measured.get(system);
    figures[system.cluster.name] = { label: system.cluster.label, ...summarize(runs, plan) };
  });
  return figures;
}

/**
 * Whether the load depends on the stored values. The values are generated from the seed, and a compare-and-set expects
 * exactly those values.
 */
function expectsValues({ mix }) {
  return mix.cas !== undefined || mix.txn !== undefined;
}

/**
 * The plan of a shape for one system. A shape that runs at half of the maximum rate has a different rate for each
 * system.
 */
function planFor({ plan, halfOf }, system, rows) {
  if (halfOf === undefined) return { seed: 1, ...plan };
  const maximum = rows.find(({ shape }) => shape === halfOf).systems[system].perSecond.median;
  return { seed: 1, ...plan, rate: Math.max(1, Math.round(maximum / 2)) };
}

/**
 * Summarizes several rounds, with the median, minimum and maximum of each figure. Latencies are in ms, and CPU time is
 * in µs per operation.
 */
export function summarize(runs, plan) {
  const first = (pick) => spread(runs.map(({ result }) => pick(result.rounds[0])));
  const latency = (name) => first(({ latencyMs }) => latencyMs?.[name] ?? NaN);
  const errors = {};
  for (const { result } of runs)
    for (const [code, count] of Object.entries(result.errors)) errors[code] = (errors[code] ?? 0) + count;
  return {
    rate: plan.rate,
    perSecond: first(({ opsPerSecond }) => opsPerSecond),
    p50: latency('p50'),
    p99: latency('p99'),
    p999: latency('p999'),
    max: latency('max'),
    lagP99: plan.rate === undefined ? undefined : first(({ lagMs }) => lagMs?.p99 ?? 0),
    serverMicros: spread(runs.map(serverMicros)),
    eachServerMicros: runs[0].serverCpuSeconds.map((_, position) =>
      round(median(runs.map((run) => (run.serverCpuSeconds[position] / run.result.operations) * 1e6))),
    ),
    diskWrites:
      runs[0].diskWrites === undefined
        ? undefined
        : spread(runs.map(({ diskWrites, result }) => diskWrites / result.operations)),
    loadMicros: spread(runs.map(loadMicros)),
    loadBusy: first(({ busy }) => busy),
    residentMib: runs.at(-1).residentBytes.map((bytes) => Math.round(bytes / 2 ** 20)),
    othersShare: spread(runs.map(({ othersShare }) => othersShare)),
    errors,
  };
}

export function spread(values) {
  const sorted = [...values].sort((a, b) => a - b);
  return { median: round(median(sorted)), min: round(sorted[0]), max: round(sorted.at(-1)), all: values };
}
