import {
  appendFileSync,
  chmodSync,
  closeSync,
  mkdirSync,
  openSync,
  readSync,
  renameSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { dirname, isAbsolute, join } from 'node:path';
import type { CliIo } from '../io.ts';

const MAX_LINES = 1_000;
/** Longer lines are not stored in the history, because they consist mostly of a value. */
const MAX_LINE = 4_096;
/** Above this size the default file is rewritten with its last lines only. */
const MAX_BYTES = 262_144;
const OWNER_ONLY = 0o600;

/**
 * The REPL's history across sessions, stored in a file that only its owner can read. If no file is usable, the REPL
 * works without a stored history.
 */
export class History {
  #path: string | null;
  #last: string | undefined;
  /** A file that the user has named may hold something else, so nothing is removed from it. */
  readonly #isOwn: boolean;

  constructor(env: CliIo['env']) {
    this.#path = pathIn(env);
    this.#isOwn = env['SEAWORTHY_HISTORY'] === undefined;
  }

  /** Returns the stored lines, newest first. */
  read(): string[] {
    const path = this.#path;
    if (path === null) return [];
    return attempt([], () => {
      const stats = statSync(path);
      if (!stats.isFile()) {
        // Reading or writing a pipe or device could block forever.
        this.#path = null;
        return [];
      }
      chmodSync(path, OWNER_ONLY);
      const lines = lastBytes(path, stats.size)
        .split('\n')
        .filter((line) => isKept(line))
        .slice(-MAX_LINES);
      if (this.#isOwn && stats.size > MAX_BYTES) {
        // An atomic rename, so that a concurrent reader sees a complete file.
        writeFileSync(`${path}.new`, lines.map((line) => `${line}\n`).join(''), { mode: OWNER_ONLY });
        renameSync(`${path}.new`, path);
      }
      return lines.reverse();
    });
  }

  /** Remembers a line, unless it begins with a space. */
  add(line: string): void {
    const path = this.#path;
    if (path === null || line === this.#last || !isKept(line)) return;
    this.#last = line;
    attempt(undefined, () => {
      mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
      appendFileSync(path, `${line}\n`, { mode: OWNER_ONLY });
    });
  }
}

/**
 * The path of the history file, which `SEAWORTHY_HISTORY` can set. If that variable is empty or `off`, no file is used.
 */
function pathIn({ HOME: home, SEAWORTHY_HISTORY: file, XDG_STATE_HOME: state }: CliIo['env']): string | null {
  if (file !== undefined) return isAbsolute(file) ? file : null;
  if (state !== undefined && isAbsolute(state)) return join(state, 'seaworthy', 'history');
  return home === undefined || home === '' ? null : join(home, '.local', 'state', 'seaworthy', 'history');
}

function isKept(line: string): boolean {
  return line !== '' && line.length <= MAX_LINE && !line.startsWith(' ') && !/\p{Cc}/u.test(line);
}

/** Reads the end of a file, starting at the beginning of a line. */
function lastBytes(path: string, size: number): string {
  const length = Math.min(size, MAX_BYTES);
  const bytes = Buffer.alloc(length);
  const file = openSync(path, 'r');
  try {
    const text = bytes.toString('utf8', 0, readSync(file, bytes, 0, length, size - length));
    return length === size ? text : text.slice(text.indexOf('\n') + 1);
  } finally {
    closeSync(file);
  }
}

function attempt<Result>(otherwise: Result, act: () => Result): Result {
  try {
    return act();
  } catch {
    return otherwise;
  }
}
