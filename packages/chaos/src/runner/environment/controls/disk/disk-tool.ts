import { readFileSync } from 'node:fs';

let program: string | undefined;

/** Where `disk-tool.pl` acts: on the disk that is kept in a folder, or in an ordinary directory. */
export type DiskPlace = `disk:${string}` | `plain:${string}`;

/**
 * Builds a command line for `disk-tool.pl`. The program's source is passed as an argument, so that no machine needs a
 * copy of the file.
 */
export function diskTool(command: string, place: DiskPlace, ...args: readonly (string | number)[]): string[] {
  program ??= readFileSync(
    new URL('../../../../../src/runner/environment/controls/disk/disk-tool.pl', import.meta.url),
    'utf8',
  );
  return ['perl', '-e', program, '--', command, place, ...args.map(String)];
}
