import { readFile } from 'node:fs/promises';
import { parseArgs } from 'node:util';

import type { NodeId } from '@seaworthy/core';
import { isNodeId } from '@seaworthy/core/internal';
import { formatAddress } from '@seaworthy/replica/internal';

import { members } from '../../config/option-types.ts';
import { EXIT } from '../exit-codes.ts';
import { commandToStart } from '../recover/commands.ts';
import {
  loadSource,
  restoreExitCode,
  RestoreMistake,
  restoreNode,
  type RestoredNode,
} from './restore-node.ts';
import type { Source, SourceOptions } from './source.ts';
import { explainUnreadable } from './unreadable-file.ts';
import { helpOf } from '../help.ts';

const OPTIONS = {
  'node-id': {
    type: 'string',
    placeholder: 'id',
    description: 'Name of the first node; required unless --verify is given',
  },
  'data-dir': {
    type: 'string',
    placeholder: 'path',
    description: 'New data directory of the first node (default: ./data/<node-id>)',
  },
  cluster: {
    type: 'string',
    placeholder: 'members',
    description:
      'The list that the nodes will be started with, in place of --join (default: SEAWORTHY_CLUSTER)',
  },
  'cluster-id': {
    type: 'string',
    default: 'seaworthy',
    placeholder: 'id',
    description: 'Name of the new cluster',
  },
  'key-file': {
    type: 'string',
    placeholder: 'path',
    description: 'File with the secret that decrypts the backup',
  },
  'skip-revisions': {
    type: 'string',
    default: '0',
    placeholder: 'n',
    description:
      "Minimum gap between the backup's revisions and new ones. Give 100000000000000 if the store has had revisions of 16 digits since the backup",
  },
  'drop-access': {
    type: 'boolean',
    default: false,
    description: 'Leave out the users of the backup, and turn access control off',
  },
  verify: { type: 'boolean', default: false, description: 'Check the whole backup, and write nothing' },
  'skip-hash-check': {
    type: 'boolean',
    default: false,
    description: "Accept a copy of etcd's member/snap/db, which has no SHA-256 at its end",
  },
  'end-leases': {
    type: 'boolean',
    default: false,
    description:
      "Let the leases in etcd's snapshot expire, by refusing renewals; use it if locks may have changed hands since",
  },
} as const;

const USAGE = helpOf(
  'restore',
  `Makes a new cluster from a backup, or from a snapshot of etcd 3.4 to 3.6, by writing the data directory of its first node.
Start that node, then add others to it with --join. Revisions continue far above the old ones, at a number that follows
from the time of day, so the clock of this machine must be right. After a backup, clients must read their keys again;
after etcd's snapshot, their watches and leases continue.`,
  OPTIONS,
);

interface RestoreOptions extends SourceOptions {
  /** The node to create, or null if the file is only verified. */
  readonly node: RestoredNode | null;
}

/** `seaworthy-server restore`: resolves with an exit code. */
export async function restore(argv: readonly string[]): Promise<number> {
  if (argv.includes('--help')) {
    process.stdout.write(USAGE);
    return EXIT.ok;
  }
  try {
    const { node, ...options } = await readArguments(argv);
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
    `Then start each other one with an empty directory:\n  ${commandToStart('NAME', cluster)} --join HOST:PORT\n` +
    'To start the nodes with a --cluster list instead, restore with that list as --cluster.'
  );
}

function report(headline: string, { details, warnings }: Pick<Source, 'details' | 'warnings'>): void {
  for (const warning of warnings) process.stderr.write(`seaworthy-server restore: ${warning}\n`);
  process.stdout.write(`${[headline, ...details].join('\n  ')}\n`);
}

async function readArguments(argv: readonly string[]): Promise<RestoreOptions> {
  let given;
  try {
    given = parseArgs({ args: [...argv], options: OPTIONS, allowPositionals: true });
  } catch (error) {
    throw new RestoreMistake((error as Error).message);
  }
  const { positionals, values } = given;
  const [file] = positionals;
  if (file === undefined || positionals.length > 1)
    throw new RestoreMistake('expected the file of a backup; see --help');
  const skip = Number(values['skip-revisions']);
  if (!Number.isSafeInteger(skip) || skip < 0 || skip > 2 ** 50)
    throw new RestoreMistake(
      `expected --skip-revisions to be a whole number, got ${values['skip-revisions']}`,
    );
  const keyFile = values['key-file'];
  const settings = {
    file,
    skip,
    keepsAccess: !values['drop-access'],
    skipsHashCheck: values['skip-hash-check'],
    endsLeases: values['end-leases'],
    key: keyFile === undefined ? null : await readFile(keyFile).catch(explainUnreadable),
  };
  if (values.verify) return { ...settings, node: null };
  const name = values['node-id'];
  if (name === undefined || !isNodeId(name))
    throw new RestoreMistake('expected --node-id with the name of the first node');
  const directory = values['data-dir'] ?? `./data/${name}`;
  const list = readList(name, values.cluster);
  return { ...settings, node: { name, ...list, directory, cluster: values['cluster-id'] } };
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
