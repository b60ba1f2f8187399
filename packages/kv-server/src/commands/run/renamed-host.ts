import { existsSync } from 'node:fs';
import { readdir } from 'node:fs/promises';
import { dirname, join } from 'node:path';

import { NodeFileSystem, sampleStorage } from '@seaworthy/storage-fs/internal';

import type { Configuration } from '../../config/configuration.ts';
import { EXIT, ExitError } from '../exit-codes.ts';

/**
 * For a node whose data directory is named after its host by default. A new host name, as in a recreated container,
 * leads to a new directory, so the node would serve an empty store beside its data. Rejects with an `ExitError` if the
 * directory is new and lies beside that of another node with the same cluster name.
 */
export async function assertHostNotRenamed({
  nodeId,
  clusterId,
  dataDirectory,
}: Pick<Configuration, 'nodeId' | 'clusterId' | 'dataDirectory'>): Promise<void> {
  const parent = dirname(dataDirectory);
  if (existsSync(join(dataDirectory, 'identity'))) return;
  const fileSystem = new NodeFileSystem();
  const others: string[] = [];
  // Ignore a missing or unreadable directory here. The storage creates or reports it later.
  for (const name of await readdir(parent).catch((): string[] => [])) {
    const identity = (await sampleStorage(join(parent, name), fileSystem))?.identity;
    if (identity?.nodeId === name && identity.clusterId === clusterId) others.push(name);
  }
  if (others.length === 0) return;
  throw new ExitError(
    EXIT.data,
    `${parent} has the data of ${others.join(', ')}, but none of ${nodeId}, which is the name of this host. ` +
      `If the host name has changed, start with ${others.map((name) => `--node-id ${name}`).join(' or ')}. ` +
      `For a new, empty node, start with --data-dir ${dataDirectory}`,
    undefined,
  );
}
