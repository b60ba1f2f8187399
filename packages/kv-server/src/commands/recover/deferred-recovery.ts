import { existsSync, rmSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { systemClock, systemRandom } from '@seaworthy/core';
import { inspectSurvivor, type Survivor } from '@seaworthy/replica/internal';
import { NodeFileSystem, PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

import { recoverBest } from './recover-best.ts';
import { at, type Report } from './report.ts';

/*
 * In a pod, no command can run while the server is stopped. So `recover --at-next-start` leaves a request in the data
 * directory, and the server carries out the request before it opens the directory. The request is valid only for the
 * log that the operator saw.
 */
const REQUEST = 'recover-at-next-start';

export async function requestRecovery(survivor: Survivor): Promise<void> {
  await writeFile(join(survivor.directory, REQUEST), stateOf(survivor), { flush: true, mode: PRIVATE_FILE });
}

/** Cancels a requested recovery. Returns whether there was a request. */
export function cancelRecovery(directory: string): boolean {
  const path = join(directory, REQUEST);
  if (!existsSync(path)) return false;
  rmSync(path);
  return true;
}

/**
 * Carries out the requested recovery, if there is one. Returns `outdated` if the log has changed since the request,
 * which shows that the cluster was not lost.
 */
export async function recoverIfRequested(directory: string): Promise<Report | 'outdated' | null> {
  const requested = await readFile(join(directory, REQUEST), 'utf8').catch(() => null);
  if (requested === null) return null;
  const fileSystem = new NodeFileSystem();
  const survivor = await inspectSurvivor(directory, fileSystem);
  const isCurrent = survivor.isHalfDone || stateOf(survivor) === requested;
  const report = isCurrent
    ? await recoverBest([directory], fileSystem, systemRandom, systemClock)
    : 'outdated';
  cancelRecovery(directory);
  return report;
}

function stateOf({ member, position }: Survivor): string {
  return `${member} at ${at(position)}\n`;
}
