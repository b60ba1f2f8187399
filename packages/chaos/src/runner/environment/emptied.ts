import { readdir } from 'node:fs/promises';

/**
 * The log line that marks a wipe of a node's data. The invariant checks treat the node's later events as coming from a
 * new member that has no term or vote.
 */
export function emptiedLine(node: string): string {
  return `${JSON.stringify({ time: Date.now(), node, msg: 'emptied' })}\n`;
}

export function isEmptiedLine(line: string): boolean {
  return line.endsWith('"emptied"}') && /^\{"time":\d+,"node":"[^"]*","msg":"emptied"\}$/.test(line);
}

/** The number of files in a folder and all of its subfolders, or 0 if the folder does not exist. */
export async function countFiles(folder: string): Promise<number> {
  try {
    const entries = await readdir(folder, { recursive: true, withFileTypes: true });
    return entries.filter((entry) => !entry.isDirectory()).length;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return 0;
    throw error;
  }
}
