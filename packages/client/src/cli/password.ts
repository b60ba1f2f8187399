import { addAbortSignal } from 'node:stream';
import { StringDecoder } from 'node:string_decoder';

import { toUtf8 } from '../text/to-utf8.ts';
import { checkDecoded } from './input/text-input.ts';
import { readAll, UsageError, type CliIo } from './io.ts';

const [ENTER, RETURN, CTRL_C, CTRL_D, BACKSPACE, DELETE] = ['\n', '\r', '\u0003', '\u0004', '\b', '\u007f'];

/** A program that starts the command may keep its input open, and never write to it. */
const INPUT_WAIT_MS = 3000;

interface Terminal {
  readonly isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
}

/** Reads a new password from the terminal, twice, or else from standard input. */
export async function newPassword(io: CliIo, user: string): Promise<string> {
  if (io.stdin.isTTY !== true)
    return toUtf8(await readAll(io.stdin), 'the password')
      .toString()
      .replace(/\r?\n$/, '');
  const first = await promptPassword(io, `new password of ${user}: `);
  if ((await promptPassword(io, 'again: ')) === first) return first;
  throw new UsageError('the two passwords differ');
}

/**
 * Whether a pipe or a file offers data on standard input, which cannot be read afterwards. An input that stays open may
 * still get data, so only its end shows that there is none.
 */
export async function mayHaveInput({ stdin }: CliIo): Promise<boolean> {
  if (stdin.isTTY === true) return false;
  const waiting = AbortSignal.timeout(INPUT_WAIT_MS);
  // An input that cannot be read, such as that of `nohup`, has no data.
  return await addAbortSignal(waiting, stdin)
    .some(() => true)
    .catch(() => waiting.aborted);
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
        if (character === ENTER || character === RETURN)
          return checkDecoded(password, 'the password', 'set the terminal to UTF-8');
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
