import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { killAll } from './processes.ts';

/** The exit codes that a shell reports for these signals. */
const SIGNALS = { SIGINT: 130, SIGTERM: 143 };

/**
 * Runs `work` with a new directory in `parent`, by default among the temporary files. Afterwards, and on a signal, it
 * kills all started processes and removes the directory.
 */
export async function inDirectory<Result>(
  parent: string | undefined,
  work: (directory: string) => Promise<Result>,
): Promise<Result> {
  const directory = await mkdtemp(join(parent ?? tmpdir(), 'seaworthy-tools-'));
  const cleanUp = (): void => {
    killAll();
    // Retry, because a process that was just killed may still write to the directory.
    rmSync(directory, { recursive: true, force: true, maxRetries: 10 });
  };
  for (const [signal, code] of Object.entries(SIGNALS))
    process.once(signal, () => {
      cleanUp();
      process.exit(code);
    });
  try {
    return await work(directory);
  } finally {
    cleanUp();
  }
}
