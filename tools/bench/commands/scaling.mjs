// Which operations cost more in a large store: the server's CPU for each, on a small and a large node side by side.
// npx nx run tools:bench scaling [--keys 20000,2000000] [--leases 100,10000] [--watches 100,10000]
//   [--users 100,10000] [--only TEXT] [--dir DIRECTORY]
import { join } from 'node:path';

import { describeMachine, machineLine } from '../machine.mjs';
import { readFlags } from '../scaling/flags.mjs';
import { MAX_RATIO, measure } from '../scaling/measure.mjs';
import { startServer } from '../scaling/server.mjs';
import { selectStages } from '../scaling/stages.mjs';
import { tableHead, tableLine } from '../scaling/table.mjs';
import { inDirectory } from '../workplace.mjs';

const { small, large, only, dir } = readFlags();
const stages = selectStages(only);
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
    for (const row of rows) {
      const result = await measure(row, servers);
      console.log(tableLine(result));
      results.push(result);
    }
  }
  await Promise.all(servers.map((server) => server.stop()));
});

const growing = results.filter(({ grows }) => grows);
console.log(`\n${growing.length} of ${results.length} rows have a ratio above ${MAX_RATIO}`);
for (const result of growing) console.log(tableLine(result));
process.exitCode = growing.length > 0 ? 1 : 0;
