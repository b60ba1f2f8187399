import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { delimiter, extname, isAbsolute, join, resolve } from 'node:path';
import { inspect } from 'node:util';

import { ChaosError } from '../../errors.ts';

/** The interpreter for each file extension, for scripts that cannot be executed directly. */
const INTERPRETERS: Readonly<Record<string, string>> = {
  '.py': 'python3',
  '.rb': 'ruby',
  '.pl': 'perl',
  '.sh': 'sh',
  '.bash': 'bash',
  '.js': process.execPath,
  '.mjs': process.execPath,
  '.cjs': process.execPath,
};

/** The command line that starts a program. Throws `bad_arguments` if the program cannot be started. */
export function programCommand(
  command: string | readonly string[],
  subject = 'the client',
): readonly string[] {
  const words: unknown = typeof command === 'string' ? [command] : command;
  if (!Array.isArray(words) || !words[0] || !words.every((word) => typeof word === 'string'))
    throw new ChaosError(
      'bad_arguments',
      `expected the path of a client program, or a list of it and its arguments; found ${inspect(command)}`,
    );
  const [program, ...args] = words as [string, ...string[]];
  const refuse = (why: string): never => {
    throw new ChaosError('bad_arguments', `${subject} ${program} ${why}`);
  };
  // As in a shell, a first word without a path names an installed program.
  const installed = findOnPath(program);
  if (installed !== undefined && (args.length > 0 || !isFile(program))) return [installed, ...args];
  const path = resolve(program);
  if (!isFile(path)) return refuse('is neither a file nor a program on the PATH');
  const head = readHead(path);
  const shebang = /^#![ \t]*(\S+)[ \t]*(.*)/.exec(head);
  const known = INTERPRETERS[extname(path)];
  if (shebang === null && known === undefined)
    return isExecutable(path) ? [path, ...args] : refuse(`is not executable; run chmod +x ${program}`);
  // The shebang line is interpreted here and not by the kernel, so the script need not be executable, and may have CRLF
  // line ends.
  const [, named = known ?? '', rest = ''] = shebang ?? [];
  const line = [named, ...rest.split(/\s+/).filter((word) => word !== '')];
  const isPlainEnv = named.endsWith('/env') && /^[^-=][^=]*$/.test(line[1] ?? '');
  const [interpreter = '', ...flags] = isPlainEnv ? line.slice(1) : line;
  const found = isAbsolute(interpreter) && isExecutable(interpreter) ? interpreter : findOnPath(interpreter);
  if (found === undefined) return refuse(`needs ${interpreter}, which is not installed`);
  return [found, ...flags, path, ...args];
}

function findOnPath(name: string): string | undefined {
  if (/[/\\]/.test(name)) return undefined;
  const files = (process.env['PATH'] ?? '').split(delimiter).map((folder) => join(folder, name));
  return files.flatMap((file) => [file, `${file}.exe`]).find(isExecutable);
}

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return isFile(path);
  } catch {
    return false;
  }
}

/** The first line of a file, or an empty string if the file is executable but not readable. */
function readHead(path: string): string {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const head = Buffer.alloc(256);
    // The program may be binary, so invalid bytes are no error here. The decoder drops a byte order mark.
    return new TextDecoder().decode(head.subarray(0, readSync(file, head))).split(/\r?\n/)[0] ?? '';
  } catch {
    return '';
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
