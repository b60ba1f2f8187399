import { readFile } from 'node:fs/promises';

import type { NodeId } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';
import { formatAddress } from '@seaworthy/replica/internal';
import type { Command } from 'commander';

import { members } from '../../config/option-types.ts';
import { parsePoint } from '../archive/point.ts';
import { newCommand, parse } from '../command-line.ts';
import { EXIT } from '../exit-codes.ts';
import { commandToStart, flagsToGrow } from '../recover/commands.ts';
import {
  loadSource,
  restoreExitCode,
  RestoreMistake,
  restoreNode,
  type RestoredNode,
} from './restore-node.ts';
import type { Source, SourceOptions } from './source.ts';
import { explainUnreadable } from './unreadable-file.ts';

interface Flags {
  readonly to?: string;
  readonly nodeId?: string;
  readonly dataDir?: string;
  readonly cluster?: string;
  readonly clusterId: string;
  readonly keyFile?: string;
  readonly skipRevisions: string;
  readonly dropAccess?: true;
  readonly verify?: true;
  readonly skipHashCheck?: true;
  readonly endLeases?: true;
}

function restoreCommand(): Command {
  return newCommand(
    'restore',
    `Makes a new cluster from a backup, an archive, or a snapshot of etcd 3.4 to 3.6, by writing the data directory of its first node.
A backup or an archive may be at s3://bucket/name. Start that node with a --cluster list of all nodes, then add the others with --join. Revisions continue far above the old
ones, at a number that follows from the time of day, so the clock of this machine must be right. After a backup, clients
must read their keys again; after etcd's snapshot, their watches and leases continue.`,
  )
    .argument('<FILE>')
    .option(
      '--to <point>',
      'Time, such as 2027-03-01T09:41:00Z, or revision to which an archive is restored (default: its end)',
    )
    .option('--node-id <id>', 'Name of the first node; required unless --verify is given')
    .option('--data-dir <path>', 'New data directory of the first node (default: ./data/<node-id>)')
    .option(
      '--cluster <members>',
      'The list that the nodes will be started with, in place of --join (default: SEAWORTHY_CLUSTER)',
    )
    .option('--cluster-id <id>', 'Name of the new cluster', 'seaworthy')
    .option('--key-file <path>', 'File with the secret that decrypts the backup')
    .option(
      '--skip-revisions <n>',
      "Minimum gap between the backup's revisions and new ones. Give 100000000000000 if the store has had revisions of 16 digits since the backup",
      '0',
    )
    .option('--drop-access', 'Leave out the users of the backup, and turn access control off')
    .option('--verify', 'Check the whole backup, and write nothing')
    .option('--skip-hash-check', "Accept a copy of etcd's member/snap/db, which has no SHA-256 at its end")
    .option(
      '--end-leases',
      "Let the leases in etcd's snapshot expire, by refusing renewals; use it if locks may have changed hands since",
    );
}

interface RestoreOptions extends SourceOptions {
  /** The node to create, or null if the file is only verified. */
  readonly node: RestoredNode | null;
}

/** `seaworthy-server restore`: resolves with an exit code. */
export async function restore(argv: readonly string[]): Promise<number> {
  const command = restoreCommand();
  const exitCode = parse(command, argv);
  if (exitCode !== null) return exitCode;
  try {
    const { node, ...options } = await readArguments(command.args[0] as string, command.opts<Flags>());
    if (node === null) {
      const source = await loadSource(options);
      report(`${options.file} can be restored: ${source.summary}`, source);
      return EXIT.ok;
    }
    const restored = await restoreNode({ ...options, node });
    report(`${node.directory} holds ${restored.summary}; revisions go on at ${restored.floor}.`, restored);
    process.stdout.write(`\n${nextSteps(node)}\n`);
    return EXIT.ok;
  } catch (error) {
    const code = restoreExitCode(error);
    if (code === null) throw error;
    process.stderr.write(`seaworthy-server restore: ${(error as Error).message}\n`);
    return code;
  }
}

function nextSteps({ name, names = [], directory, cluster }: RestoredNode): string {
  const others = names.filter((other) => other !== name);
  if (others.length > 0)
    return `Start all nodes with their --cluster list: ${name} with this directory, and ${others.join(', ')} with empty ones.`;
  return (
    `Start the first node with the flags that it needs:\n  ${commandToStart(name, cluster, directory)}\n` +
    `${flagsToGrow(name)}.\n` +
    `Then start each other one with an empty directory:\n  ${commandToStart('NAME', cluster)} --join HOST:PORT\n` +
    'To start the nodes with a --cluster list instead, restore with that list as --cluster.'
  );
}

function report(headline: string, { details, warnings }: Pick<Source, 'details' | 'warnings'>): void {
  for (const warning of warnings) process.stderr.write(`seaworthy-server restore: ${warning}\n`);
  process.stdout.write(`${[headline, ...details].join('\n  ')}\n`);
}

async function readArguments(file: string, flags: Flags): Promise<RestoreOptions> {
  const skip = Number(flags.skipRevisions);
  if (!Number.isSafeInteger(skip) || skip < 0 || skip > 2 ** 50)
    throw new RestoreMistake(`expected --skip-revisions to be a whole number, got ${flags.skipRevisions}`);
  const point = flags.to === undefined ? undefined : parsePoint('--to', flags.to);
  if (typeof point === 'object' && 'mistake' in point) throw new RestoreMistake(point.mistake);
  const { keyFile } = flags;
  const settings = {
    file,
    point,
    skip,
    keepsAccess: flags.dropAccess !== true,
    skipsHashCheck: flags.skipHashCheck === true,
    endsLeases: flags.endLeases === true,
    key: keyFile === undefined ? null : await readFile(keyFile).catch(explainUnreadable),
  };
  if (flags.verify === true) return { ...settings, node: null };
  const name = flags.nodeId;
  if (name === undefined || !isNodeId(name))
    throw new RestoreMistake('expected --node-id with the name of the first node');
  const directory = flags.dataDir ?? `./data/${name}`;
  const list = readList(name, flags.cluster);
  return { ...settings, node: { name, ...list, directory, cluster: flags.clusterId } };
}

/**
 * Reads the nodes of the `--cluster` list. The environment variable may be meant for another cluster, so it is ignored
 * if it is invalid or does not list this node. With the flag, the same problem is an error.
 */
function readList(name: NodeId, flag: string | undefined): Pick<RestoredNode, 'names' | 'awaited'> {
  const { data: list } = members().safeParse(flag ?? process.env['SEAWORTHY_CLUSTER']);
  // A DNS name lets any node join.
  if (list !== undefined && !('size' in list)) return {};
  if (list?.has(name) === true) {
    const others = [...list].filter(([id]) => id !== name);
    return { names: [...list.keys()], awaited: others.map(([, address]) => formatAddress(address)) };
  }
  if (flag === undefined) return {};
  throw new RestoreMistake(`expected --cluster to be ID=host:port,… with ${name} among the ids, got ${flag}`);
}
