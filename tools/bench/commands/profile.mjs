// Shows where the CPU time of an operation goes. It profiles the leader, the followers and the load program of a real
// cluster, and prints the microseconds per operation for each stage, and the most expensive functions.
//
// The stages of a process add up to its CPU time. The main thread is sampled by the wall clock, and on a busy machine
// it does not run all the time, so its samples are scaled to that thread's CPU time. The work of other threads (disk,
// compiler, garbage collection) is shown on a separate line.
// npx nx run tools:bench profile [--shape put] [--in-flight 1000] [--connections 1] [--value-bytes 256] [--keys 10000]
//   [--etcd-api: the load goes through etcd's API] [--seconds 5] [--keep DIRECTORY for the .cpuprofile files]
//   [-- flags of seaworthy-server]
import { mkdir, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';

import { round, sum } from '@seaworthy/test-support';
import { inDirectory } from '@seaworthy/test-support/servers';

import { parsePlan } from '../../../packages/client/dist/bench/plan.js';
import { parseShape } from '../../../packages/client/dist/bench/shape.js';
import { startSeaworthy, startWithEtcdApi } from '../clusters/seaworthy.mjs';
import { Loader } from '../load/loader.mjs';
import { now } from '../load/timeline.mjs';
import { readProfile } from '../profile/stages.mjs';
import { cpuSeconds, mainThreadSeconds } from '../usage.mjs';

const SAMPLE_MICROS = 400;
const TOP_FUNCTIONS = 40;
const WARM_UP_SECONDS = 3;
const OTHER_THREADS = 'other threads';
const IDLE = 'idle';

const { values: flags, positionals: serverFlags } = parseArgs({
  allowPositionals: true,
  options: {
    shape: { type: 'string', default: 'put' },
    'in-flight': { type: 'string', default: '1000' },
    connections: { type: 'string', default: '1' },
    'value-bytes': { type: 'string', default: '256' },
    keys: { type: 'string', default: '10000' },
    seconds: { type: 'string', default: '5' },
    'etcd-api': { type: 'boolean', default: false },
    keep: { type: 'string' },
  },
});
const plan = parsePlan({
  mix: parseShape(flags.shape),
  inFlight: Number(flags['in-flight']),
  connections: Number(flags.connections),
  valueBytes: Number(flags['value-bytes']),
  keys: Number(flags.keys),
  seconds: Number(flags.seconds),
  warmupSeconds: 0,
  rounds: 1,
});

await inDirectory(undefined, async (directory) => {
  const profiles = flags.keep ?? join(directory, 'profiles');
  await mkdir(profiles, { recursive: true });
  show(await measure(directory, profiles));
});

async function measure(directory, profiles) {
  const nodeFlags = ['--cpu-prof', `--cpu-prof-dir=${profiles}`, `--cpu-prof-interval=${SAMPLE_MICROS}`];
  const start = flags['etcd-api'] ? startWithEtcdApi : startSeaworthy;
  // With source maps enabled, the server runs its individual modules, whose paths identify the stages. If it ran its
  // bundle, all time would count as a single stage.
  const cluster = await start(directory, {
    nodeFlags: [...nodeFlags, '--enable-source-maps'],
    flags: serverFlags,
  });
  const loader = await Loader.start(cluster, nodeFlags);
  const leader = await cluster.leader();
  await loader.run({ ...plan, seconds: WARM_UP_SECONDS });
  const pids = [...cluster.processes, loader.process].map(({ pid }) => pid);
  const usage = () => pids.map((pid) => ({ all: cpuSeconds(pid), main: mainThreadSeconds(pid) }));
  const before = usage();
  const from = now();
  const { result } = await loader.run({ ...plan, fill: false });
  const to = now();
  const used = usage().map(({ all, main }, position) => ({
    all: all - before[position].all,
    main: main - before[position].main,
  }));
  // A process writes its profile only if it exits normally.
  await loader.leave();
  await cluster.stop('SIGTERM');
  const files = await readdir(profiles);
  const accounts = pids.map((pid, position) => {
    const file = files.find((name) => name.includes(`.${pid}.`));
    return account(readProfile(join(profiles, file), from, to), used[position], result.operations);
  });
  const followers = accounts.slice(0, -1).filter((_, position) => position !== leader);
  return { result, seconds: (to - from) / 1000, leader: accounts[leader], followers, load: accounts.at(-1) };
}

/**
 * Computes the microseconds per operation by stage and by function. The stages include the time that the profile does
 * not sample.
 */
function account({ stages, functions }, used, operations) {
  stages.delete(IDLE);
  functions.delete(IDLE);
  const scale = ((used.main / sum([...stages.values()])) * 1e6) / operations;
  const scaled = (times) => [...times].map(([name, seconds]) => [name, seconds * scale]);
  const others = ((used.all - used.main) / operations) * 1e6;
  return {
    total: (used.all / operations) * 1e6,
    perStage: new Map([...scaled(stages), [OTHER_THREADS, others]]),
    functions: new Map(scaled(functions)),
  };
}

function show({ result, seconds, leader, followers, load }) {
  const follower = followers[0];
  const rate = result.rounds[0].opsPerSecond;
  console.log(
    `${flags.shape}, ${plan.inFlight} in flight, values of ${plan.valueBytes} bytes, profiled: ` +
      `${Math.round(rate)}/s for ${round(seconds)} s; µs of CPU per operation`,
  );
  const columns = { leader, follower, load };
  const stages = new Set(Object.values(columns).flatMap(({ perStage }) => [...perStage.keys()]));
  const rows = [...stages].map((stage) =>
    line('stage', stage, columns, ({ perStage }) => perStage.get(stage)),
  );
  console.table([...sorted(rows), line('stage', 'total', columns, ({ total }) => total)]);
  for (const [role, { functions }] of Object.entries(columns)) {
    console.log(`\nMost expensive functions of the ${role}, themselves alone`);
    const rows = [...functions].map(([name, micros]) => ({ function: name, µs: round(micros) }));
    console.table(rows.sort((a, b) => b['µs'] - a['µs']).slice(0, TOP_FUNCTIONS));
  }
}

function line(title, name, columns, pick) {
  const cells = Object.entries(columns).map(([role, column]) => [role, round(pick(column) ?? 0)]);
  return { [title]: name, ...Object.fromEntries(cells) };
}

function sorted(rows) {
  const weight = ({ leader, follower, load }) => leader + follower + load;
  return rows.filter((row) => weight(row) > 0.005).sort((a, b) => weight(b) - weight(a));
}
