import { normalizeEncoding } from '@exodus/bytes/encoding-lite.js';
import { InvalidArgumentError, Option } from 'commander';
import { EncodingError, toUtf8 } from '../../text/to-utf8.ts';
import { isGarbled } from '../../util/byte-strings.ts';
import { UsageError, type CliIo } from '../io.ts';

/** The flag `--encoding` of the commands that read JSON. */
export function encodingOption(): Option {
  return new Option(
    '--encoding <name>',
    'encoding of input without a byte order mark, such as windows-1252 (default: UTF-8)',
  ).argParser((label) => {
    const encoding = normalizeEncoding(label);
    // The standard gives the name "replacement" to encodings that it refuses to decode.
    if (encoding !== null && encoding !== 'replacement') return encoding;
    throw new InvalidArgumentError('Expected an encoding such as utf-8, windows-1252 or shift_jis.');
  });
}

/** Converts the input of a command that has the flag `--encoding` to UTF-8. */
export async function decodeInput(
  bytes: Uint8Array,
  name: string,
  encoding: string | undefined,
): Promise<Buffer> {
  // This adds the Chinese, Japanese and Korean encodings, whose tables no other command should have to load.
  if (encoding !== undefined) await import('@exodus/bytes/encoding.js');
  try {
    return toUtf8(bytes, name, encoding);
  } catch (error) {
    if (!(error instanceof EncodingError)) throw error;
    throw new UsageError(`${error.message}, or name its encoding with --encoding`);
  }
}

/** Refuses text that Node.js or the terminal has already decoded, if bytes may have been lost in doing so. */
export function checkDecoded(text: string, name: string, advice = 'use UTF-8'): string {
  if (!isGarbled(text)) return text;
  throw new UsageError(`${name} has bytes that are not UTF-8, or the U+FFFD that replaces them; ${advice}`);
}

export function checkArguments(args: readonly string[], env: CliIo['env']): void {
  for (const [index, argument] of args.entries())
    checkDecoded(argument, `argument ${index + 1}`, 'use UTF-8, or give a value as - on standard input');
  for (const name of ['SEAWORTHY_USER', 'SEAWORTHY_PASSWORD', 'SEAWORTHY_TLS_DIR'])
    checkDecoded(env[name] ?? '', name);
}
