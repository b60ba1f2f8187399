import { StringDecoder } from 'node:string_decoder';

import { REPLACEMENT } from './input/check-arguments.ts';
import { toUtf8 } from './input/text-encoding.ts';
import { readAll, UsageError, type CliIo } from './io.ts';

const [ENTER, RETURN, CTRL_C, CTRL_D, BACKSPACE, DELETE] = ['\n', '\r', '\u0003', '\u0004', '\b', '\u007f'];

interface Terminal {
  readonly isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
}

const NOT_UTF8 = 'the password is not UTF-8';

/** Reads a new password from the terminal, twice, or else from standard input. */
export async function newPassword(io: CliIo, user: string): Promise<string> {
  if (io.stdin.isTTY !== true) return decodePassword(await readAll(io.stdin));
  const first = await promptPassword(io, `new password of ${user}: `);
  if (first.includes(REPLACEMENT)) throw new UsageError(NOT_UTF8);
  if ((await promptPassword(io, 'again: ')) === first) return first;
  throw new UsageError('the two passwords differ');
}

function decodePassword(bytes: Uint8Array): string {
  try {
    return toUtf8(bytes)
      .toString()
      .replace(/\r?\n$/, '');
  } catch {
    // Do not pass on the decoder's message, because it would show a byte of the password.
    throw new UsageError(NOT_UTF8);
  }
}

/** Prompts for a password on the terminal, without echo. */
export async function promptPassword(io: Pick<CliIo, 'stdin' | 'stderr'>, question: string): Promise<string> {
  const { stdin, stderr } = io;
  const terminal = stdin as Terminal;
  if (terminal.isTTY !== true)
    throw new UsageError(
      'a password is needed, and there is no terminal to prompt for it: set SEAWORTHY_PASSWORD',
    );
  // Turn off the echo before printing the prompt, so that characters which are typed right away are not echoed.
  terminal.setRawMode?.(true);
  stderr.write(question);
  let password = '';
  // A chunk may end within a character.
  const decoder = new StringDecoder();
  try {
    for await (const chunk of stdin.iterator({ destroyOnReturn: false }))
      for (const character of decoder.write(chunk as Buffer)) {
        if (character === ENTER || character === RETURN) return password;
        if (character === CTRL_C || character === CTRL_D) throw new UsageError('no password was given');
        if (character === BACKSPACE || character === DELETE) password = [...password].slice(0, -1).join('');
        else password += character;
      }
    throw new UsageError('no password was given');
  } finally {
    terminal.setRawMode?.(false);
    stdin.pause();
    stderr.write('\n');
  }
}
