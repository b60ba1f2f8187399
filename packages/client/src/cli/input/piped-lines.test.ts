import { Readable } from 'node:stream';

import { expect, it } from 'vitest';

import { toUtf8 } from '../../text/to-utf8.ts';
import { pipedLines } from './piped-lines.ts';

it.each(['utf8', 'utf16le'] as const)(
  'pipedLines splits %s input that arrives byte by byte',
  async (encoding) => {
    const bytes = [...Buffer.from('\uFEFFé\r\n\nb\u2028c\rd', encoding)].map((byte) => Buffer.of(byte));
    const lines: string[] = [];
    for await (const line of pipedLines(Readable.from(bytes))) lines.push(toUtf8(line, 'a line').toString());
    expect(lines).toEqual(['é', '', 'b\u2028c', 'd']);
  },
);
