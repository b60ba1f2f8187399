import { isUtf8 } from 'node:buffer';
import { scryptSync } from 'node:crypto';

import { BackupError } from './backup-error.ts';
import type { BackupKey } from './backup-types.ts';

const KEY_COST = { N: 32_768, r: 8, p: 1, maxmem: 128 * 1_048_576 } as const;
const MIN_KEY_LENGTH = 16;

/** Whether a key is not valid UTF-8. Decoding it as text would map many keys to the same secret. */
export function isBinary(key: BackupKey | null): key is Uint8Array {
  return key !== null && typeof key !== 'string' && !isUtf8(key);
}

function secretOf(key: BackupKey, takesBytes: boolean): BackupKey {
  return takesBytes && isBinary(key) ? key : Buffer.from(key).toString('utf8').trim();
}

export function checkKey(key: BackupKey): void {
  if (secretOf(key, true).length < MIN_KEY_LENGTH)
    throw new BackupError(`expected a key of at least ${MIN_KEY_LENGTH} characters or bytes`);
}

/** Derives the AES-256 key. `takesBytes` is false for a backup whose key was read as text. */
export function cipherKeyOf(key: BackupKey, salt: string, takesBytes: boolean): Buffer {
  return scryptSync(secretOf(key, takesBytes), Buffer.from(salt, 'base64'), 32, KEY_COST);
}
