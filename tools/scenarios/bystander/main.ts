// Checks that large work does not starve small requests.
//
// For each API, a client called the bystander reads, writes, watches and holds a lock with a lease of 5 s, repeating
// each call after 200 ms. Meanwhile, other clients cause one of these loads:
//
// - `lists`: one client fetches ten lists of 5 MB at 20 Mbit/s. It runs through each API in turn.
// - `readers`: 150 clients share 100 Mbit/s and list 3 MB each, with `--memory-bytes` at 512 MiB. It runs through gRPC,
//   then the others together.
// - `compaction`: deletes 50,000 keys in one call, and compacts, on three nodes. It runs through gRPC, then the native
//   API.
// - `watches`: 2,000 watches of unchanged keys resume at a revision that is 200,000 changes old. It runs through gRPC,
//   then the others together.
// - `defrag`: deletes 400 MB, compacts and defragments. It runs through gRPC.
//
// The bystanders have their own process and a fast link. If the load uses gRPC or the native client, a further
// bystander shares the load's connection. Only the native client retries.
//
// Each load first runs on etcd, through gRPC. A call that takes over twice as long on Seaworthy as on etcd is marked
// `SLOW`. The times are reliable only on an idle machine, so they do not affect the exit code. The scenario fails if a
// call to Seaworthy fails or a lock is lost. It also fails if a bystander that shares the load's slow connection gets
// its answer only after the lists have been transferred.
//
// The scenario runs in its own network namespace, and needs Linux, `unshare`, `ip`, `tc` and etcd.
//
// `--load` and `--api` (`native`, `http`, `grpc`, `gateway`, `lines`) take lists. `--checkout DIR` tests another built
// checkout, `--etcd PROGRAM` names the etcd binary, and `--skip-etcd` leaves out the runs on etcd.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { etcdVersion, inDirectory, killAll } from '@seaworthy/test-support/servers';

import { APIS } from '../clients/client.ts';
import { setUpNamespace } from './links.ts';
import { LOADS, SHORT_LOADS } from './loads.ts';
import { runLoad } from './run.ts';
import { hasPassed, table } from './table.ts';

const ROOT = fileURLToPath(new URL('../../../', import.meta.url));

const { values: flags } = parseArgs({
  options: {
    load: { type: 'string' },
    api: { type: 'string' },
    checkout: { type: 'string', default: ROOT },
    etcd: { type: 'string', default: 'etcd' },
    'skip-etcd': { type: 'boolean', default: false },
    short: { type: 'boolean', default: false },
    'in-namespace': { type: 'boolean', default: false },
  },
});
const loads = flags.short ? SHORT_LOADS : LOADS;
const names = choose('load', Object.keys(loads));
const chosenApis = choose('api', APIS);
const plan = Object.entries(loads)
  .map(([name, load]) => ({
    name,
    load,
    runs: chosenApis?.filter((api) => (load.apis ?? APIS).includes(api)).map((api) => [api]) ?? load.runs,
  }))
  .filter(({ name, runs }) => (names?.includes(name) ?? true) && runs.length > 0);
if (plan.length === 0) throw new Error('these APIs lack an operation of that load');

process.once('exit', killAll);
if (flags['in-namespace']) setUpNamespace();
if (flags.short || flags['in-namespace']) await inDirectory(undefined, runAll);
else await restartInNamespace();

async function runAll(directory: string): Promise<void> {
  const options = { directory, checkout: resolve(ROOT, flags.checkout), short: flags.short };
  const version = flags['skip-etcd'] ? null : await etcdVersion(flags.etcd);
  if (version === undefined) throw new Error(`--etcd: ${flags.etcd} cannot be run`);
  const failed: string[] = [];
  for (const { name, load, runs } of plan) {
    const reference =
      version === null ? undefined : await runLoad(load, ['grpc'], { ...options, etcd: flags.etcd });
    if (reference) console.log(table(`${name} through grpc, on etcd ${version}`, reference));
    for (const apis of runs) {
      const title = `${name} through ${apis.join(', ')}`;
      const result = await runLoad(load, apis, options);
      console.log(table(title, result, reference));
      if (!hasPassed(result)) failed.push(title);
    }
  }
  console.log(failed.length === 0 ? 'No call failed, and no lock was lost.' : `FAILED: ${failed.join('; ')}`);
  process.exitCode = failed.length === 0 ? 0 : 1;
}

/** The slow link must not affect the machine's own loopback interface. */
async function restartInNamespace(): Promise<void> {
  const command = [process.execPath, ...process.execArgv, ...process.argv.slice(1), '--in-namespace'];
  const child = spawn('unshare', [process.getuid?.() === 0 ? '-n' : '-rn', ...command], { stdio: 'inherit' });
  process.on('SIGTERM', () => child.kill());
  await once(child, 'exit');
  process.exitCode = child.exitCode ?? 1;
}

function choose<Name extends string>(flag: 'load' | 'api', known: readonly Name[]): Name[] | undefined {
  return flags[flag]?.split(',').map((given) => {
    const name = known.find((each) => each === given);
    if (name === undefined) throw new Error(`--${flag}: expected ${known.join(', ')}, found "${given}"`);
    return name;
  });
}
