import { accessSync, constants, statSync } from 'node:fs';
import { basename, delimiter, join } from 'node:path';

/** The folders in which servers and `iptables` are installed. Only root has them on the `PATH`. */
export const SBIN_FOLDERS: readonly string[] = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

export function pathWithSbin(): string {
  return [process.env['PATH'] ?? '/usr/bin', ...SBIN_FOLDERS].join(delimiter);
}

/** Finds the executable file for `program`, which is either a path or a name to look up in `path`. */
export function findProgram(program: string, path: string): string | undefined {
  const files =
    basename(program) !== program ? [program] : path.split(delimiter).map((each) => join(each, program));
  const extensions =
    process.platform === 'win32' && !/\.(?:com|exe)$/i.test(program) ? ['.com', '.exe'] : [''];
  return files
    .flatMap((file) => extensions.map((each) => file + each))
    .find((file) => {
      try {
        accessSync(file, constants.X_OK);
        return statSync(file).isFile();
      } catch {
        return false;
      }
    });
}
