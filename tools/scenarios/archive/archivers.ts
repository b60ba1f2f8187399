import { join } from 'node:path';

import type { ObjectStore } from '@seaworthy/test-support/servers';

import { ArchiverProcess } from './archiver-process.ts';
import type { ArchiveCommands } from './commands.ts';
import { Link } from './link.ts';

/** Two archivers on one archive. */
export interface Archivers {
  /** Runs from the start to the end, except for its faults. */
  readonly first: ArchiverProcess;
  /** Runs only now and then. */
  readonly second: ArchiverProcess;
}

/** Gives each archiver its own links, and starts neither. Their logs go into `directory`. */
export async function openArchivers(
  commands: ArchiveCommands,
  store: ObjectStore,
  nodeUrls: readonly string[],
  directory: string,
): Promise<Archivers> {
  const open = async (name: string): Promise<ArchiverProcess> => {
    const toNodes = await Promise.all(nodeUrls.map((url) => Link.open(Number(new URL(url).port))));
    return new ArchiverProcess(
      commands,
      toNodes,
      await Link.open(store.port),
      join(directory, `${name}.log`),
    );
  };
  return { first: await open('first-archiver'), second: await open('second-archiver') };
}

/** Lets the first archiver store the last entries, and ends everything. Returns what the archivers have done wrong. */
export async function stopArchivers({ first, second }: Archivers): Promise<string[]> {
  await second.stop('SIGKILL');
  const status = await first.stop('SIGTERM');
  for (const { toNodes, toStore } of [first, second])
    for (const link of [...toNodes, toStore]) await link.close();
  const unclean = status === 0 ? [] : [`the archiver has ended with ${status} after SIGTERM`];
  return [...first.crashes, ...second.crashes, ...unclean];
}
