// Which operations cost more in a large store: the server's CPU for each, on a small and a large node side by side.
// Then the jobs: large commands and background tasks, at their usual size and at ten times that.
// npx nx run tools:bench scaling [--keys 20000,2000000] [--leases 100,10000] [--watches 100,10000]
//   [--users 100,10000] [--jobs 1,10] [--only TEXT] [--dir DIRECTORY]
import { join } from 'node:path';

import { inDirectory } from '@seaworthy/test-support/servers';

import { describeMachine, machineLine } from '../machine.mjs';
import { readFlags } from '../scaling/flags.mjs';
import { MAX_HOLD_MS, measureJob } from '../scaling/measure-job.mjs';
import { MAX_RATIO, measure } from '../scaling/measure.mjs';
import { startServer } from '../scaling/server.mjs';
import { select } from '../scaling/stages.mjs';
import { tableHead, tableLine } from '../scaling/table.mjs';

const { small, large, factors, only, dir } = readFlags();
const { stages, jobs } = select(only);
const results = [];

await inDirectory(dir, async (directory) => {
  console.log(machineLine(describeMachine(directory)));
  console.log(tableHead(small, large));
  const servers = [
    await startServer(join(directory, 'small'), small),
    await startServer(join(directory, 'large'), large),
  ];
  for (const { setUp, rows } of stages) {
    await Promise.all(servers.map(setUp));
    for (const row of rows) report(await measure(row, servers));
  }
  await Promise.all(servers.map((server) => server.stop()));
  for (const job of jobs) report(await measureJob(job, factors, directory));
});

const failed = results.filter(({ grows, holds }) => grows || holds);
const limits = `have a ratio above their limit (usually ${MAX_RATIO}), or are jobs with a hold above ${MAX_HOLD_MS} ms`;
console.log(`\n${failed.length} of ${results.length} rows ${limits}`);
for (const result of failed) console.log(tableLine(result));
process.exitCode = failed.length > 0 ? 1 : 0;

function report(result) {
  console.log(tableLine(result));
  results.push(result);
}
