import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';

import { BackupError, openBackup, type BackupHeader } from '@seaworthy/client/backup';
import { isNodeId, systemClock, systemRandom } from '@seaworthy/core';
import { NodeFileSystem, openStorage, StorageError, type Storage } from '@seaworthy/storage-fs';

import { AHEAD_OF_CLOCK } from '../../machine/entries/succession.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { SnapshotError } from '../../machine/snapshot/snapshot-records.ts';
import { EXIT, exitCodeOf } from '../exit-codes.ts';
import { commandToStart } from '../recover/commands.ts';
import { writeSuccessor, type Successor } from './write-successor.ts';

const USAGE = `Usage: seaworthy-server restore FILE --node-id ID [--data-dir DIR] [flags]

Makes a new cluster of a backup: DIR becomes the data directory of its first node. Start that node, then add others to it
with --join. Clients of the old cluster must read their keys again: revisions continue far above the old ones,
at the time of day in microseconds, so the clock of this machine must be right.

  --node-id ID        name of the first node
  --data-dir DIR      its new data directory (default: ./data/<node-id>)
  --cluster-id NAME   name of the new cluster (default: seaworthy)
  --key-file FILE     the secret with which the backup was encrypted
  --skip-revisions N  minimum gap between the backup's revisions and new ones
  --drop-access       without the users of the backup, and with access control off
  --verify            check the whole backup, and write nothing
`;

const OPTIONS = {
  'node-id': { type: 'string' },
  'data-dir': { type: 'string' },
  'cluster-id': { type: 'string', default: 'seaworthy' },
  'key-file': { type: 'string' },
  'skip-revisions': { type: 'string', default: '0' },
  'drop-access': { type: 'boolean', default: false },
  verify: { type: 'boolean', default: false },
} as const;

/** Leaves 10^15 revisions before numbers stop being exact: 35 years at a million a second. */
const MAX_FLOOR = 2 ** 53 - 2 ** 50;

const UNFINISHED = 'restoring';
const HARMLESS: ReadonlySet<string> = new Set([UNFINISHED, 'lost+found']);

class Mistake extends Error {}

interface RestoreOptions {
  readonly file: string;
  readonly key: Uint8Array | null;
  readonly skip: number;
  readonly keepsAccess: boolean;
  /** Null: the backup is only verified. */
  readonly node: { readonly name: string; readonly directory: string; readonly cluster: string } | null;
}

/** `seaworthy-server restore`: resolves with an exit code. */
export async function restore(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  try {
    const settings = readArguments(argv);
    const { header, machine } = await load(settings);
    const stale = header.possiblyStale === true ? ' (possibly stale: it may lack acknowledged writes)' : '';
    const what = `${machine.keys} keys at revision ${header.revision} of the cluster ${header.cluster}${stale}`;
    if (settings.node === null) {
      process.stdout.write(`${settings.file} can be restored: ${what}\n`);
      return EXIT.ok;
    }
    const { name, directory, cluster } = settings.node;
    const { keepsAccess, skip } = settings;
    const { floor, isAheadOfClock } = await createNode(settings.node, (storage) =>
      writeSuccessor(storage, machine, { name, keepsAccess, skip, random: systemRandom, clock: systemClock }),
    );
    if (isAheadOfClock) process.stderr.write(`seaworthy-server restore: ${AHEAD_OF_CLOCK}\n`);
    process.stdout.write(
      `${directory} holds ${what}; revisions go on at ${floor}.\n\n` +
        `Start the first node with the flags that it needs:\n  ${commandToStart(name, cluster, directory)}\n` +
        `Then start each other one with an empty directory:\n  ${commandToStart('NAME', cluster)} --join HOST:PORT\n`,
    );
    return EXIT.ok;
  } catch (error) {
    const code = codeOf(error);
    if (code === null) throw error;
    process.stderr.write(`seaworthy-server restore: ${(error as Error).message}\n`);
    return code;
  }
}

function codeOf(error: unknown): number | null {
  if (error instanceof Mistake) return EXIT.configuration;
  if (error instanceof BackupError || error instanceof SnapshotError) return EXIT.data;
  const isOfFiles = error instanceof StorageError || (error instanceof Error && 'syscall' in error);
  return isOfFiles ? exitCodeOf(error) : null;
}

function readArguments(argv: readonly string[]): RestoreOptions {
  let given;
  try {
    given = parseArgs({ args: [...argv], options: OPTIONS, allowPositionals: true });
  } catch (error) {
    throw new Mistake((error as Error).message);
  }
  const { positionals, values } = given;
  const [file] = positionals;
  if (file === undefined || positionals.length > 1)
    throw new Mistake('expected the file of a backup; see --help');
  const skip = Number(values['skip-revisions']);
  if (!Number.isSafeInteger(skip) || skip < 0 || skip > 2 ** 50)
    throw new Mistake(`expected --skip-revisions to be a whole number, got ${values['skip-revisions']}`);
  const keyFile = values['key-file'];
  const settings = {
    file,
    skip,
    keepsAccess: !values['drop-access'],
    key: keyFile === undefined ? null : readFileSync(keyFile),
  };
  if (values.verify) return { ...settings, node: null };
  const name = values['node-id'];
  if (name === undefined || !isNodeId(name))
    throw new Mistake('expected --node-id with the name of the first node');
  const directory = values['data-dir'] ?? `./data/${name}`;
  return { ...settings, node: { name, directory, cluster: values['cluster-id'] } };
}

/** Loads the whole backup first, so that nothing is written if its end is damaged. */
async function load({
  file,
  key,
  skip,
}: RestoreOptions): Promise<{ header: BackupHeader; machine: KvStateMachine }> {
  const { header, chunks } = await openBackup(file, key);
  const machine = new KvStateMachine([systemRandom.uint32(), systemRandom.uint32()]);
  await machine.restore(chunks);
  // The header of a backup of release 0.1.0 has no checksum.
  if (header.revision !== machine.revision)
    throw new BackupError(
      `the header of the backup is damaged: its state is at revision ${machine.revision}`,
    );
  if (machine.highestNumber + skip > MAX_FLOOR)
    throw new Mistake(`revisions cannot go on above ${MAX_FLOOR}; give fewer --skip-revisions`);
  return { header, machine };
}

async function createNode(
  { name, directory, cluster }: NonNullable<RestoreOptions['node']>,
  fill: (storage: Storage) => Promise<Successor>,
): Promise<Successor> {
  if (existsSync(directory) && readdirSync(directory).some((entry) => !HARMLESS.has(entry)))
    throw new Mistake(`${directory} has data already; choose another directory, or move it away`);
  // Stage inside the data directory, which may be a mount point or a link to one.
  const unfinished = join(directory, UNFINISHED);
  await rm(unfinished, { recursive: true, force: true });
  const identity = { clusterId: cluster, nodeId: name };
  const fileSystem = new NodeFileSystem();
  const storage = await openStorage({ directory: unfinished, ...identity, fileSystem, random: systemRandom });
  const successor = await fill(storage).finally(() => storage.close());
  const move = async (entries: readonly string[]): Promise<void> => {
    for (const entry of entries) await rename(join(unfinished, entry), join(directory, entry));
    await fileSystem.syncDirectory(resolve(directory));
  };
  // The identity file moves last. A server refuses data without one, so it cannot start on a partial restore.
  await move(readdirSync(unfinished).filter((entry) => entry !== 'identity'));
  await move(['identity']);
  await rm(unfinished, { recursive: true });
  return successor;
}
