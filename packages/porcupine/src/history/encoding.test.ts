import { createReadStream } from 'node:fs';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { register } from '../models/register/register.ts';
import { readHistoryStream } from './history.ts';

const TEXT = '{"process":1,"type":"invoke","f":"write","value":"für"}\n';
const le = (text: string) => Buffer.from(text, 'utf16le');
const be = (text: string) => le(text).swap16();

/** Reads a history in chunks of `size` bytes, and returns the values that its operations wrote. */
async function read(bytes: Uint8Array, size: number, encoding?: string) {
  const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
    bytes.subarray(i * size, (i + 1) * size),
  );
  const { operations } = await readHistoryStream(
    chunks,
    register,
    encoding === undefined ? {} : { encoding },
  );
  return operations.map(({ input }) => (input.f === 'write' ? input.value : undefined));
}

describe('the bytes of a history', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a mark', Buffer.from(`\ufeff${TEXT}`)],
    ['UTF-16, little end first, with a mark', le(`\ufeff${TEXT}`)],
    ['UTF-16, big end first, with a mark', be(`\ufeff${TEXT}`)],
    ['gzip', gzipSync(TEXT)],
    ['gzip of UTF-16', gzipSync(le(`\ufeff${TEXT}`))],
  ])('are decoded from this encoding: %s', async (_name, bytes) => {
    for (const size of [1, 5, 1_000]) expect(await read(bytes, size)).toEqual(['für']);
  });

  it.each([
    ['utf-16le', le(TEXT)],
    ['utf-16be', be(TEXT)],
  ])('need the option "encoding" if they are %s without a mark', async (encoding, bytes) => {
    await expect(read(bytes, 1_000)).rejects.toThrow(/UTF-16 without a byte order mark; .*--encoding/);
    expect(await read(bytes, 3, encoding)).toEqual(['für']);
  });

  it.each([
    ['windows-1252', [0x80, 0x93], '€“'],
    ['shift_jis', [0x82, 0xa0], 'あ'],
  ])('may be in %s', async (encoding, bytes, text) => {
    const [before = '', after = ''] = TEXT.split('für');
    const file = Buffer.concat([Buffer.from(before), Buffer.from(bytes), Buffer.from(after)]);
    for (const size of [1, 1_000]) expect(await read(file, size, encoding)).toEqual([text]);
  });

  it('are refused with the error of a file that cannot be opened', async () => {
    const missing = createReadStream(new URL('./missing.jsonl', import.meta.url));
    await expect(readHistoryStream(missing, register)).rejects.toMatchObject({ code: 'ENOENT' });
  });

  it('are refused with the cause if a gzip file is cut off', async () => {
    await expect(read(gzipSync(TEXT).subarray(0, -4), 7)).rejects.toThrow(
      /decompressed: unexpected end of file/,
    );
  });

  it('may consist of several gzip members', async () => {
    const other = TEXT.replace(':1', ':2');
    expect(await read(Buffer.concat([gzipSync(TEXT), gzipSync(other)]), 7)).toEqual(['für', 'für']);
  });

  it('are refused at the first byte that is not UTF-8, with a hint about the "encoding" option', async () => {
    const bytes = Buffer.from(TEXT, 'latin1');
    for (const size of [1, 1_000]) {
      await expect(read(bytes, size)).rejects.toThrow(
        'line 1, column 52: expected text in UTF-8, found the byte 0xfc; name the encoding of the file with --encoding or the option "encoding"',
      );
    }
    expect(await read(bytes, 9, 'latin1')).toEqual(['für']);
    await expect(read(bytes, 9, 'klingon')).rejects.toThrow('expected an encoding such as utf-8');
  });

  it.each([
    [gzipSync(TEXT).subarray(0, 30), 'expected a complete gzip file'],
    [
      Buffer.concat([gzipSync(TEXT).subarray(0, 10), Buffer.from('nonsense')]),
      'expected a complete gzip file',
    ],
    [Buffer.from('PK\u0003\u0004....'), 'expected a history in one of the formats'],
    [Buffer.from(TEXT).subarray(0, 52), 'found the end of the file in the middle of a character'],
    [Buffer.from([0xff, 0xfe, 0, 0, 0x7b, 0, 0, 0]), 'found zero bytes'],
    [le(`\ufeff${TEXT}`).subarray(0, 41), 'expected text in UTF-16LE'],
  ])(
    'are refused if they are neither text in a supported encoding nor intact gzip',
    async (bytes, message) => {
      await expect(read(bytes, 1_000)).rejects.toThrow(message);
    },
  );

  it("cannot be read if their source fails, and the source's error is passed on", async () => {
    async function* broken() {
      yield gzipSync(TEXT).subarray(0, 20);
      throw new Error('the line is dead');
    }
    await expect(readHistoryStream(broken(), register)).rejects.toThrow('the line is dead');
  });
});
