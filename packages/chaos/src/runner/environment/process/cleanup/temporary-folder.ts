import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { removeFolderAtExit } from './remove-at-exit.ts';

/** A folder that is removed when this process ends, in whatever way, unless it is kept. */
export interface TemporaryFolder {
  readonly path: string;
  remove(): Promise<void>;
  /** Leaves it to the user; returns its path. */
  keep(): string;
}

export async function temporaryFolder(prefix: string, parent: string = tmpdir()): Promise<TemporaryFolder> {
  const path = await mkdtemp(join(parent, prefix));
  const cancelRemoval = removeFolderAtExit(path);
  return {
    path,
    remove: async () => {
      await rm(path, { recursive: true, force: true });
      cancelRemoval();
    },
    keep: () => {
      cancelRemoval();
      return path;
    },
  };
}
