import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { makePrivate, PRIVATE_FILE } from '@seaworthy/storage-fs/internal';

const SECRET_BYTES = 32;
/** The names that `up` writes: the data and logs of the nodes, their list, and their secret. */
const OWN_NAME = /^(?:n\d+(?:\.old|\.log)?|cluster\.(?:json|secret))$/;

/** The file with the secret that the nodes in `directory` share. */
export function secretFileIn(directory: string): string {
  return join(directory, 'cluster.secret');
}

/**
 * Keeps others out of the cluster in `directory`. The nodes get a secret, without which any local program could join
 * them and bypass access control, and only the owner can read their files.
 */
export async function protectDirectory(directory: string): Promise<void> {
  const file = secretFileIn(directory);
  if (!existsSync(file)) {
    const secret = randomBytes(SECRET_BYTES).toString('hex');
    writeFileSync(`${file}.new`, `${secret}\n`, { mode: PRIVATE_FILE, flush: true });
    renameSync(`${file}.new`, file);
  }
  const names = readdirSync(directory);
  const own = names.filter((name) => OWN_NAME.test(name));
  for (const name of own) await makePrivate(join(directory, name));
  // A directory with other files, such as that of a project, is the user's.
  if (own.length === names.length) await makePrivate(directory);
}
