import { toUtf8 } from '@seaworthy/client/internal';

import { MIN_PASSWORD } from '../service/auth/accounts.ts';
import type { Reading } from './reading.ts';

/** Matches characters that nobody could type in a password. */
const NOT_TEXT = /[\p{Cc}\ufeff\ufffd]/u;

/** Reads the options with which a cluster without users turns access control on. */
export function readFirstAccess(
  reading: Reading,
  readFile: Parameters<typeof readRootPassword>[1],
): { readonly rootPassword: string | undefined; readonly strictAccess: boolean | undefined } {
  const { 'root-password-file': path, 'strict-access': strictAccess } = reading.values;
  if (strictAccess === true && reading.isGiven('strict-access') && !reading.isGiven('root-password-file'))
    reading.complain('strict-access', 'requires --root-password-file; or run: seaworthy access on');
  const rootPassword = readRootPassword(path, readFile, (what) =>
    reading.complain('root-password-file', what),
  );
  return { rootPassword, strictAccess };
}

/**
 * Reads the password, which is the only line in the file of `--root-password-file`. Calls `complain` if the file holds
 * no valid password.
 */
export function readRootPassword(
  file: string | undefined,
  readFile: (path: string) => Uint8Array,
  complain: (what: string) => void,
): string | undefined {
  if (file === undefined) return undefined;
  try {
    const password = toUtf8(readFile(file), file)
      .toString()
      .replace(/\r?\n$/, '');
    if (password.length < MIN_PASSWORD || /[\r\n]/.test(password))
      complain(`expected one line of at least ${MIN_PASSWORD} characters in ${file}`);
    else if (NOT_TEXT.test(password))
      complain(`expected a password without control characters, U+FEFF or U+FFFD in ${file}`);
    else return password;
  } catch (error) {
    complain(`cannot read the file: ${(error as Error).message}`);
  }
  return undefined;
}
