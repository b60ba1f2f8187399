import { statSync } from 'node:fs';

/**
 * Rethrows the error from opening a file. If permission was denied, it adds the cause and the remedy. A backup can be
 * read only by its owner, whereas a container or service runs as a different user.
 */
export function explainUnreadable(error: unknown): never {
  const { code, path } = error as NodeJS.ErrnoException;
  const user = process.getuid?.();
  if (code !== 'EACCES' || path === undefined || user === undefined) throw error;
  (error as Error).message +=
    `: ${whoseIs(path)}, and this process runs as user ${user}. Give user ${user} a copy of the file; ` +
    `or run \`seaworthy-server restore\` as root, and then \`chown -R ${user}\` on the data directory`;
  throw error;
}

function whoseIs(path: string): string {
  try {
    const { uid, mode } = statSync(path);
    return `the file belongs to user ${uid} with mode ${(mode & 0o777).toString(8)}`;
  } catch {
    return 'a directory on its path cannot be entered';
  }
}
