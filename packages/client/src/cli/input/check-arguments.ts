import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

import { UsageError, type CliIo } from '../io.ts';
import { findInvalid, formatByte } from './text-encoding.ts';

/** The character that Node puts in the place of bytes that are not UTF-8. */
export const REPLACEMENT = '\uFFFD';

/**
 * Refuses arguments that were not valid UTF-8. The original bytes are not available on systems other than Linux, or
 * under npx. A replacement character may then be intentional, so it causes only a warning.
 */
export function checkArguments(args: readonly string[], { stderr, env }: CliIo): void {
  const warn = (what: string): void =>
    void stderr.write(
      `warning: ${what} has the character U+FFFD, which may stand for bytes that were not UTF-8\n`,
    );
  for (const [index, argument] of args.entries()) {
    if (!argument.includes(REPLACEMENT)) continue;
    const bytes = commandLine().at(index - args.length);
    if (bytes?.toString() === argument && !isUtf8(bytes)) {
      const byte = formatByte(bytes[findInvalid(bytes, 'utf-8').offset]);
      throw new UsageError(
        `argument ${index + 1} has the byte ${byte}, which is not UTF-8; give such a value as - on standard input`,
      );
    }
    warn(`argument ${index + 1}`);
  }
  for (const name of ['SEAWORTHY_USER', 'SEAWORTHY_PASSWORD'])
    if (env[name]?.includes(REPLACEMENT)) warn(name);
}

function commandLine(): Buffer[] {
  try {
    const words = readFileSync('/proc/self/cmdline', 'latin1').split('\0').slice(0, -1);
    return words.map((word) => Buffer.from(word, 'latin1'));
  } catch {
    return [];
  }
}
