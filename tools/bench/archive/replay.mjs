// Measures how fast `seaworthy-server restore` and `history` apply archived puts, as whole commands.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';

import { connect } from '@seaworthy/client';
import { median, round } from '@seaworthy/test-support';

import { Loader } from '../load/loader.mjs';
import { bin } from '../parts/commands.mjs';
import { atLeast, targetLine } from '../targets.mjs';
import { startArchiver } from './archiver.mjs';
import { Contents, gapsIn } from './contents.mjs';
import { fullLoad, mark, MARKER } from './loads.mjs';

const COMMAND_MS = 300_000;
/** The load waits for the archivers after each burst, because a replay cannot cross a gap. */
const BURST_SECONDS = 2;

const run = promisify(execFile);

export async function measureReplay(options) {
  const { directory, destinations, replays } = options;
  const archives = destinations.map(({ name, newArchive }) => ({ name, ...newArchive() }));
  const revision = await archivePuts(archives, options);
  await options.cluster.stop();
  let restores = 0;
  const commands = {
    restore: {
      args: () => ['--node-id', 'n1', '--data-dir', join(directory, `restored-${++restores}`)],
      proof: `at revision ${revision} `,
    },
    history: { args: () => [MARKER], proof: `\t${revision}\t` },
  };
  const lines = [];
  for (const archive of archives) {
    // Each put is one revision, and nothing else has written.
    const puts = revision - (await keepOnlyFirstBase(archive)).revision;
    for (const [command, { args, proof }] of Object.entries(commands)) {
      const times = [];
      for (let count = 0; count < replays; count++)
        times.push(await timeReplay(command, archive, args(), proof));
      const seconds = median(times);
      const figures = { puts, seconds: round(seconds), measured: Math.round(puts / seconds) };
      lines.push(targetLine(`${archive.name}: ${command}, puts/s`, atLeast(200_000), figures));
    }
  }
  return lines;
}

/** Writes the same puts into all archives, and returns the last revision. */
async function archivePuts(archives, { cluster, replayedPuts, seconds }) {
  await using stack = new AsyncDisposableStack();
  const kv = stack.use(await connect({ endpoints: cluster.endpoints, timeoutMs: 30_000 }));
  const opened = [];
  for (const archive of archives) {
    stack.use(await startArchiver(cluster, archive));
    opened.push(stack.use(await Contents.open(archive)));
  }
  const loader = await Loader.start(cluster);
  const first = await mark(kv);
  let revision = first;
  while (revision - first < replayedPuts) {
    await loader.run(fullLoad(Math.min(seconds, BURST_SECONDS)));
    revision = await mark(kv);
    for (const contents of opened)
      if (gapsIn(await contents.untilHas(revision)) > 0) throw new Error('the archive has a gap');
  }
  return revision;
}

/** A restore starts from the newest base, and would not replay the puts before it. Returns the base that is left. */
async function keepOnlyFirstBase(archive) {
  using contents = await Contents.open(archive);
  const { line, bases } = await contents.outline();
  for (const base of bases.slice(1)) await contents.store.delete(line.baseName(base));
  return bases[0];
}

/** Returns the command's seconds. Its output must include `proof`, which shows that it has reached the last put. */
async function timeReplay(command, { location, keyFile }, args, proof) {
  const began = performance.now();
  const { stdout } = await run(
    process.execPath,
    [bin('kv-server/bin/seaworthy-server.js'), command, location, ...args, '--key-file', keyFile],
    { timeout: COMMAND_MS },
  );
  const seconds = (performance.now() - began) / 1000;
  if (!stdout.includes(proof)) throw new Error(`${command} did not reach the last put:\n${stdout}`);
  return seconds;
}
