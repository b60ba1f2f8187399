// Measures Seaworthy on real server processes on loopback, with every write synced to a majority. The same run measures
// the other stores that are installed, and the floor, a baseline with the same bytes, syncs and hops but no Raft and no
// store. Prints tables, the last of which compares the results with the targets. All figures are written to a JSON file
// as they are measured.
// npx nx run tools:bench [cluster] [--quick: short runs of some loads and the events]
//   [--short: everything, too briefly to measure]
//   [--only TEXT, repeatable: the sets targets, basic and summary; loads with TEXT in their name; the parts
//     start, commands, idle, cold, steady, quiet and aged (only if named), watchers, etcd-api, etcdctl, join,
//     replica, events, growth and alone]
//   [--etcd PROGRAM] [--nats PROGRAM]
//   [--against DIRECTORY: another built checkout, which replaces the other stores in the loads]
//   [--keys 1000000: for the events and the join] [--value-bytes 256: for the events]
//   [--rounds 5] [--seconds 1.5] [--heat 12] [--warmup 2] [--dir DIRECTORY] [--json FILE] [--picture FILE]
import { mkdirSync, writeFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { stopAll } from '@seaworthy/test-support/servers';

import { measureParts } from '../alone.mjs';
import { findNats } from '../clusters/nats.mjs';
import { findZooKeeper } from '../clusters/zookeeper.mjs';
import { IN_FLIGHT, measureLargeStore } from '../events/large-store.mjs';
import { readFlags, selector } from '../flags.mjs';
import { measureGrowth } from '../growth.mjs';
import { measureLoads, wantedGroups } from '../loads.mjs';
import { machineLine } from '../machine.mjs';
import { PARTS } from '../parts/index.mjs';
import { growthPicture } from '../picture.mjs';
import { loadLine, partLines, showEvents, storeLines } from '../report.mjs';
import { compareWithTargets } from '../targets.mjs';
import { withWorkplace } from '../workplace.mjs';

// Node.js would parse these certificates at the start of every process. That would slow down the baseline `node -e 0`
// too, and make the ratios to it look better than they are.
delete process.env.NODE_EXTRA_CA_CERTS;

const flags = readFlags();
const isWanted = selector(flags);
const report = {
  date: new Date().toISOString(),
  options: flags,
  loads: [],
  parts: [],
  events: {},
  seconds: {},
  failures: [],
};

await withWorkplace(flags.dir, measureAll, { etcd: flags.etcd });
save();
if (report.targets.length > 0) console.table(report.targets);
for (const { what, error } of report.failures) console.log(`Failed: ${what}: ${error}`);
console.log(`Written to ${flags.json}`);
if (report.failures.length > 0) process.exitCode = 1;

async function measureAll(workplace) {
  const stores = flags.against === undefined && isWanted({ name: 'basic' }) ? await findStores() : [];
  const options = { ...flags, ...workplace, stores, onFailure };
  report.machine = workplace.machine;
  report.etcd = workplace.etcd?.version ?? null;
  report.stores = stores.map(({ label, compared }) => ({ label, compared }));

  for (const group of wantedGroups(isWanted))
    await runPart(group.name, options, (own) => measureLoads(group, { ...own, onRow }));
  showLoads(stores);
  for (const part of PARTS)
    if (isPartWanted(part)) await runPart(part.name, options, (own) => measureForTargets(part, own));
  if (isWanted({ name: 'events', quick: true })) await runPart('events', options, events);
  if (isWanted({ name: 'growth' })) await runPart('growth', options, growth);
  if (isWanted({ name: 'alone' })) await runPart('alone', options, alone);
}

function isPartWanted({ name, isOnRequest = false }) {
  if (isOnRequest) return flags.only?.includes(name) ?? flags.short;
  return isWanted({ name, sets: ['targets'], quick: flags.only !== undefined });
}

async function findStores() {
  const found = [await findZooKeeper(), await findNats(flags.nats)];
  for (const { skipped, label, compared } of found) console.log(skipped ?? `${label}: ${compared}`);
  return found.filter(({ skipped }) => skipped === undefined);
}

/**
 * Runs a part in its own directory. A failure is recorded, and all processes are stopped, so that the next part starts
 * on an idle machine.
 */
async function runPart(name, options, measure) {
  const began = performance.now();
  const directory = await mkdtemp(join(options.directory, 'part-'));
  await measure({ ...options, directory }).catch((error) => onFailure(name, error));
  await stopAll();
  await rm(directory, { recursive: true, force: true });
  report.seconds[name] = Math.round((performance.now() - began) / 1000);
  console.error(`${name}: ${report.seconds[name]} s`);
  save();
}

function onRow(row) {
  console.error(`${row.shape}: done`);
  report.loads.push(row);
  save();
}

function onFailure(what, error) {
  console.error(`${what} failed:`, error);
  report.failures.push({ what, error: error.message });
}

function showLoads(stores) {
  if (report.loads.length === 0) return;
  console.log('\nThree nodes. f/s/e: floor, seaworthy, etcd; µs: CPU per operation, servers added up;');
  console.log('others: share of all cores that was busy with what is no part of this');
  console.table(report.loads.map(loadLine));
  if (stores.length > 0) console.table(report.loads.filter(({ basic }) => basic).flatMap(storeLines));
}

async function measureForTargets({ name, needs, measure }, options) {
  const programs = { etcd: options.etcd, etcdctl: options.etcd?.etcdctl };
  if (needs !== undefined && programs[needs] === undefined)
    return console.log(`The part ${name} is skipped: it needs ${needs}`);
  const rows = await measure(options);
  report.parts.push(...rows);
  console.log(`\n${rows.flatMap(partLines).join('\n')}`);
}

async function events(options) {
  report.events = await measureLargeStore(options.directory, options);
  console.log(
    `\n${options.keys} keys of 64 B with ${options.valueBytes} B, under ${IN_FLIGHT} puts in flight`,
  );
  showEvents(report.events);
}

async function growth(options) {
  report.growth = await measureGrowth(options);
  console.log('\nGrowth');
  console.table(Object.values(report.growth).flat().map(loadLine));
  const caption = [machineLine(report.machine), options.etcd?.label, report.date].filter(Boolean).join('; ');
  write(flags.picture, growthPicture(report.growth, caption));
  console.log(`Written to ${flags.picture}`);
}

async function alone({ directory }) {
  report.alone = await measureParts(directory);
  for (const { part, lines } of report.alone) console.log(`\nAlone: ${part}\n${lines.join('\n')}`);
}

function save() {
  report.targets = compareWithTargets(report);
  write(flags.json, `${JSON.stringify(report, null, 2)}\n`);
}

function write(file, text) {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}
