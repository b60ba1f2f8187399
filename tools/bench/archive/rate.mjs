// Measures what an archiver costs a cluster under full load, in puts per second and in CPU time.
import { connect } from '@seaworthy/client';
import { median, round, sum } from '@seaworthy/test-support';

import { Loader, serverMicros } from '../load/loader.mjs';
import { Rounds } from '../parts/rounds.mjs';
import { pairedRatio, partLines } from '../report.mjs';
import { atLeast, NONE, targetLine } from '../targets.mjs';
import { cpuSeconds, machineSeconds } from '../usage.mjs';
import { startArchiver } from './archiver.mjs';
import { Contents, gapsIn } from './contents.mjs';
import { fullLoad, mark } from './loads.mjs';

const ALONE = { name: 'no archiver' };

export async function measureRate(options) {
  const { cluster, destinations, heatSeconds, rounds } = options;
  await using kv = await connect({ endpoints: cluster.endpoints, timeoutMs: 30_000 });
  const loader = await Loader.start(cluster);
  await loader.run(fullLoad(heatSeconds));
  const measured = new Rounds();
  // With two destinations, the round without an archiver is between them, and so is a neighbour of both.
  const turns = destinations.toSpliced(1, 0, ALONE);
  for (let number = 0; number < rounds; number++)
    for (const turn of turns) {
      const figures = turn === ALONE ? runRound(loader, {}, options) : runArchived(loader, kv, turn, options);
      measured.add('puts', turn, await figures);
    }
  const [row] = measured.rows();
  console.log(partLines(row).join('\n'));
  return destinations.flatMap(({ name }) => linesOf(row, name));
}

async function runArchived(loader, kv, { pid, newArchive }, options) {
  const archive = newArchive();
  await using archiver = await startArchiver(options.cluster, archive);
  const pids = { archiver: archiver.pid, ...(pid !== undefined && { MinIO: pid }) };
  const figures = await runRound(loader, pids, options);
  using contents = await Contents.open(archive);
  return { ...figures, gaps: gapsIn(await contents.untilHas(await mark(kv))) };
}

/** `pids` names the processes besides the servers whose CPU time is measured. */
async function runRound(loader, pids, { seconds, warmupSeconds }) {
  // The archiver lags behind the load. This gives it as much to do at the round's start as it leaves undone at the end.
  await loader.run(fullLoad(warmupSeconds));
  const before = Object.values(pids).map(cpuSeconds);
  const machineBefore = machineSeconds();
  const run = await loader.run(fullLoad(seconds));
  const used = Object.values(pids).map((pid, at) => cpuSeconds(pid) - before[at]);
  const ourShare = sum(used) / (machineSeconds().all - machineBefore.all);
  const { operations, rounds, errors } = run.result;
  const micros = Object.keys(pids).map((name, at) => [`${name} µs`, (used[at] / operations) * 1e6]);
  return {
    'puts/s': rounds[0].opsPerSecond,
    'servers µs': serverMicros(run),
    ...Object.fromEntries(micros),
    'others %': Math.round(100 * Math.max(0, run.othersShare - ourShare)),
    errors: sum(Object.values(errors)),
  };
}

function linesOf(row, name) {
  const [archived, alone] = [row.systems[name], row.systems[ALONE.name]];
  const added = (figure) =>
    round(median(archived[figure].all.map((micros, at) => micros - (alone[figure]?.all[at] ?? 0))));
  return [
    targetLine(`${name}: rate with ÷ rate without`, atLeast(0.9), {
      measured: pairedRatio(row, 'puts/s', name, ALONE.name),
      // An archiver that skips entries is cheaper than one that does its job.
      errors: sum([...archived.errors.all, ...alone.errors.all, ...archived.gaps.all]),
    }),
    ...Object.keys(archived)
      .filter((figure) => figure.endsWith('µs'))
      .map((figure) =>
        targetLine(`${name}: added CPU per put, ${figure}`, NONE, { measured: added(figure) }),
      ),
  ];
}
