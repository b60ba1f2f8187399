import { MIN_PASSWORD } from '../service/auth/accounts.ts';

/** The password in the file of `--root-password-file`: its one line. Calls `complain` if there is none. */
export function readRootPassword(
  file: string | undefined,
  readFile: (path: string) => string,
  complain: (what: string) => void,
): string | undefined {
  if (file === undefined) return undefined;
  try {
    const password = readFile(file).replace(/\r?\n$/, '');
    if (password.length >= MIN_PASSWORD && !/[\r\n]/.test(password)) return password;
    complain(`expected one line of at least ${MIN_PASSWORD} characters in ${file}`);
  } catch (error) {
    complain(`cannot read the file: ${(error as Error).message}`);
  }
  return undefined;
}
