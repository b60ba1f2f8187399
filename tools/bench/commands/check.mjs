// Whether anything became slower: measures some shapes and compares their ratios to the floor and to etcd, which hardly
// depend on the machine, with those that ratios.json has. Ends with 1 if one is worse by more than the tolerance.
// On a machine that does other things meanwhile it proves nothing.
// npx nx run tools:bench-check [--tolerance 0.3] [--store: writes ratios.json] [--etcd PROGRAM] [--dir DIRECTORY]
import { readFile, writeFile } from 'node:fs/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { measureLoads, wantedGroups } from '../loads.mjs';
import { compareRatios, ratiosOf } from '../ratios.mjs';
import { withWorkplace } from '../workplace.mjs';

const STORED = fileURLToPath(new URL('ratios.json', import.meta.url));
const LENGTHS = { rounds: 5, seconds: 1.2, heatSeconds: 5, warmupSeconds: 0.5 };

const { values: flags } = parseArgs({
  options: {
    tolerance: { type: 'string', default: '0.3' },
    store: { type: 'boolean', default: false },
    etcd: { type: 'string' },
    dir: { type: 'string' },
  },
});
const tolerance = Number(flags.tolerance);
if (!(tolerance > 0 && tolerance < 1))
  throw new RangeError(`--tolerance: expected a number above 0 and below 1, got ${flags.tolerance}`);

async function measure(workplace) {
  const options = { ...LENGTHS, ...workplace, onRow: ({ shape }) => console.error(`${shape}: done`) };
  const loads = [];
  for (const group of wantedGroups(({ quick }) => quick)) loads.push(...(await measureLoads(group, options)));
  return { loads, machine: workplace.machine };
}

const { loads, machine } = await withWorkplace(flags.dir, measure, { etcd: flags.etcd });
const ratios = ratiosOf(loads);
if (flags.store) {
  const date = new Date().toISOString().slice(0, 10);
  await writeFile(STORED, `${JSON.stringify({ date, machine, ratios }, null, 2)}\n`);
  console.table(ratios);
  console.log(`Written to ${STORED}`);
} else {
  const rows = compareRatios(ratios, JSON.parse(await readFile(STORED, 'utf8')).ratios, tolerance);
  console.table(rows);
  if (rows.length < ratios.length)
    console.log(
      `${ratios.length - rows.length} ratios are not compared: none is stored for that load or that etcd`,
    );
  process.exitCode = rows.some(({ verdict }) => verdict === 'WORSE') ? 1 : 0;
}
