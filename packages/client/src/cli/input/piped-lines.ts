import type { Readable } from 'node:stream';

import { getBOMEncoding } from '@exodus/bytes/encoding-lite.js';
import { toUtf8 } from '../../text/to-utf8.ts';

/**
 * Yields the lines of a pipe as they arrive. They are bytes, so that the caller can refuse lines that are not UTF-8.
 * Input with the byte order mark of UTF-16 is converted, but only after the pipe has ended.
 */
export async function* pipedLines(input: Readable): AsyncGenerator<Buffer> {
  // In Latin-1 each byte is one character.
  let rest = '';
  let isUtf16: boolean | undefined;
  let endedInReturn = false;
  for await (const chunk of input as AsyncIterable<Buffer | string>) {
    rest += Buffer.from(chunk).toString('latin1');
    if (isUtf16 === undefined && rest.length < 2) continue;
    isUtf16 ??= getBOMEncoding(Buffer.from(rest, 'latin1'))?.startsWith('utf-16') === true;
    if (isUtf16) continue;
    const lines = split(endedInReturn ? rest.replace(/^\n/, '') : rest);
    endedInReturn = rest.endsWith('\r');
    rest = lines.pop()?.toString('latin1') ?? '';
    yield* lines;
  }
  yield* split(
    isUtf16 === true ? toUtf8(Buffer.from(rest, 'latin1'), 'standard input').toString('latin1') : rest,
  );
}

function split(latin1: string): Buffer[] {
  return latin1.split(/\r\n?|\n/).map((line) => Buffer.from(line, 'latin1'));
}
