import { readdir } from 'node:fs/promises';

/**
 * The log line that marks a wipe. The invariant checks treat later events as those of a new member without
 * term or vote.
 */
export function emptiedLine(node: string): string {
  return `${JSON.stringify({ time: Date.now(), node, msg: 'emptied' })}\n`;
}

/** How many files there are in a folder and all folders in it; none if it is not there. */
export async function countFiles(folder: string): Promise<number> {
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    return entries.filter((entry) => !entry.isDirectory()).length;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}
