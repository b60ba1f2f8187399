import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, join } from 'node:path';

/** Where servers and `iptables` are installed; only root has these on the `PATH`. */
export const SBIN_FOLDERS: readonly string[] = ['/usr/local/sbin', '/usr/sbin', '/sbin'];

export function pathWithSbin(): string {
  return [process.env['PATH'] ?? '/usr/bin', ...SBIN_FOLDERS].join(delimiter);
}

/** The executable file that a name on `path`, or a path, stands for. */
export function findProgram(program: string, path: string): string | undefined {
  const files = program.includes('/') ? [program] : path.split(delimiter).map((each) => join(each, program));
  return files.find((file) => {
    try {
      accessSync(file, constants.X_OK);
      return statSync(file).isFile();
    } catch {
      return false;
    }
  });
}
