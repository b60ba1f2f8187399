// Which operations cost more in a large store, or more than in etcd: the server's CPU for each, on a small and a large
// node side by side. Then the scenes and jobs, at their usual size and at ten times that. Scenes have data of a special
// shape. Jobs are large commands and background tasks.
// npx nx run tools:bench scaling [--keys 20000,2000000] [--leases 100,10000] [--watches 100,10000]
//   [--users 100,10000] [--jobs 1,10] [--in-flight 1] [--round-ms 70] [--only TEXT] [--etcd PROGRAM] [--dir DIRECTORY]
import { rm } from 'node:fs/promises';
import { join } from 'node:path';

import { readFlags } from '../scaling/flags.mjs';
import { MAX_HOLD_MS, measureJob } from '../scaling/measure-job.mjs';
import { MAX_RATIO, measure, measureEtcd } from '../scaling/measure.mjs';
import { startEtcdServer, startServer } from '../scaling/server.mjs';
import { select } from '../scaling/stages.mjs';
import { tableHead, tableLine, timesEtcd } from '../scaling/table.mjs';
import { withWorkplace } from '../workplace.mjs';

const { small, large, factors, load, only, dir, etcd: program } = readFlags();
const { stages, scenes, jobs } = select(only);
const results = [];

await withWorkplace(dir, measureAll, { etcd: program });

const compared = results.filter(({ etcdSeconds }) => etcdSeconds !== undefined);
const worstOf = (result) => Math.max(...timesEtcd(result));
const behind = compared.filter((result) => worstOf(result) > 1).toSorted((a, b) => worstOf(b) - worstOf(a));
if (compared.length > 0) console.log(`\n${behind.length} of ${compared.length} rows cost more than in etcd`);
for (const result of behind) console.log(tableLine(result));

const failed = results.filter(({ grows, holds }) => grows || holds);
const limits = `have a ratio above their limit (usually ${MAX_RATIO}), or are jobs with a hold above ${MAX_HOLD_MS} ms`;
console.log(`\n${failed.length} of ${results.length} rows ${limits}`);
for (const result of failed) console.log(tableLine(result));
process.exitCode = failed.length > 0 ? 1 : 0;

async function measureAll({ directory, etcd }) {
  console.log(tableHead(small, large, load, etcd !== undefined));
  const place = { directory: join(directory, 'rows'), etcd };
  if (stages.length > 0) await measureStages(stages, [small, large], place);
  for (const scene of scenes) {
    const sizes = factors.map((factor) => ({ items: Math.ceil(scene.size * factor) }));
    await measureStages([scene], sizes, place);
  }
  for (const job of jobs) report(await measureJob(job, factors, directory, etcd));
}

/** Runs the stages one after another on the same servers, of which there is one for each size. */
async function measureStages(selected, sizes, { directory, etcd }) {
  const [servers, etcds] = [[], []];
  for (const [at, each] of sizes.entries()) {
    servers.push(await startServer(join(directory, `seaworthy-${at}`), each));
    if (etcd !== undefined) etcds.push(await startEtcdServer(etcd, join(directory, `etcd-${at}`), each));
  }
  for (const { setUp, rows, suitsEtcd = () => true } of selected) {
    if (!sizes.every(suitsEtcd)) await stopAll(etcds.splice(0));
    await Promise.all([...servers, ...etcds].map(setUp));
    for (const sameOperation of Map.groupBy(rows, ({ operation }) => operation).values()) {
      const etcdSeconds = await measureEtcd(sameOperation[0], etcds, load);
      for (const row of sameOperation) report({ ...(await measure(row, servers, load)), etcdSeconds });
    }
  }
  await stopAll([...servers, ...etcds]);
  await rm(directory, { recursive: true });
}

function stopAll(servers) {
  return Promise.all(servers.map((server) => server.stop()));
}

function report(result) {
  console.log(tableLine(result));
  results.push(result);
}
