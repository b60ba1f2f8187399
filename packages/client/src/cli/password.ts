import { UsageError, type CliIo } from './io.ts';

const [ENTER, RETURN, CTRL_C, CTRL_D, BACKSPACE, DELETE] = ['\n', '\r', '\u0003', '\u0004', '\b', '\u007f'];

interface Terminal {
  readonly isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
}

/** Prompts for a password on the terminal, without echo. */
export async function promptPassword(io: Pick<CliIo, 'stdin' | 'stderr'>, question: string): Promise<string> {
  const { stdin, stderr } = io;
  const terminal = stdin as Terminal;
  if (terminal.isTTY !== true)
    throw new UsageError(
      'a password is needed, and there is no terminal to prompt for it: set SEAWORTHY_PASSWORD',
    );
  // Before the prompt, so that characters typed right away are not echoed.
  terminal.setRawMode?.(true);
  stderr.write(question);
  let password = '';
  try {
    for await (const chunk of stdin.iterator({ destroyOnReturn: false }))
      for (const character of String(chunk)) {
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
