import { once } from 'node:events';
import { connect } from 'node:http2';
import { createServer, type AddressInfo } from 'node:net';

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { Http2Error } from './errors.ts';
import { encodeHeaders, HeaderDecoder, type Header } from './hpack.ts';
import { FRAME, FrameReader, PREFACE } from './frames.ts';

const MAX_BYTES = 32_768;

/** Returns the header blocks that the HTTP/2 client of Node.js produces for these requests on one connection. */
async function blocksOf(requests: readonly Readonly<Record<string, string>>[]): Promise<Buffer[]> {
  const blocks: Buffer[] = [];
  let enough = (): void => undefined;
  const done = new Promise<void>((resolve) => (enough = resolve));
  const server = createServer((socket) => {
    const reader = new FrameReader();
    let before: Buffer | null = Buffer.alloc(0);
    socket
      .on('error', () => undefined)
      .on('data', (piece: Buffer) => {
        let bytes = piece;
        if (before !== null) {
          before = Buffer.concat([before, piece]);
          if (before.length < PREFACE.length) return;
          bytes = before.subarray(PREFACE.length);
          before = null;
        }
        for (const { type, flags, payload } of reader.read(bytes))
          if (type === FRAME.headers)
            blocks.push(Buffer.from((flags & 32) === 0 ? payload : payload.subarray(5)));
        if (blocks.length === requests.length) enough();
      });
    socket.write(Buffer.from([0, 0, 0, FRAME.settings, 0, 0, 0, 0, 0]));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
  client.on('error', () => undefined);
  for (const headers of requests) client.request(headers).on('error', () => undefined);
  await done;
  client.destroy();
  server.close();
  return blocks;
}

const named = (headers: readonly Header[] | null): Record<string, string> =>
  Object.fromEntries((headers ?? []).map(({ name, value }) => [name, value]));

describe('headers', () => {
  it('are decoded correctly when another implementation has encoded them with a dynamic table', async () => {
    const text = fc.string({
      unit: fc
        .integer({ min: 0x21, max: 0xff })
        .filter((code) => code !== 127)
        .map((code) => String.fromCharCode(code)),
      maxLength: 60,
    });
    const name = fc.stringMatching(/^x-[a-z]{1,12}$/);
    const [requests] = (await fc.sample(
      fc.array(fc.dictionary(name, text, { maxKeys: 6 }), { minLength: 200, maxLength: 200 }),
      { seed: 1, numRuns: 1 },
    )) as [Record<string, string>[]];
    const decoder = new HeaderDecoder(MAX_BYTES);
    for (const [position, block] of (await blocksOf(requests)).entries())
      expect(named(decoder.decode(block))).toMatchObject({ ...requests[position] });
  });

  it('survive a round trip through our own encoder and decoder', async () => {
    const text = fc.string({ unit: 'binary-ascii', maxLength: 400 });
    await fc.assert(
      fc.property(fc.array(fc.record({ name: text, value: text })), (headers) => {
        expect(new HeaderDecoder(Infinity).decode(encodeHeaders(headers))).toEqual(headers);
      }),
      { numRuns: 200 },
    );
  });

  it('that repeat the bytes of an earlier block are decoded with the current dynamic table', () => {
    const decoder = new HeaderDecoder(MAX_BYTES);
    const add = (value: string): Buffer =>
      Buffer.from([0x40, 1, ...Buffer.from('x'), 1, ...Buffer.from(value)]);
    const newest = Buffer.of(0x80 | 62);
    const third = Buffer.of(0x80 | 64);
    const blocks = [add('1'), newest, newest, add('2'), newest, add('3'), add('3'), third];
    expect(blocks.map((block) => named(decoder.decode(block))['x']).join('')).toBe('11122332');
  });

  it('made of arbitrary bytes never cause any error other than Http2Error', async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        try {
          new HeaderDecoder(MAX_BYTES).decode(Buffer.from(bytes));
        } catch (error) {
          expect(error).toBeInstanceOf(Http2Error);
        }
      }),
      { numRuns: 2_000 },
    );
  });

  it('decode to null only if they exceed the size limit', () => {
    const header = { name: 'x', value: 'y'.repeat(1_000) };
    const decoder = new HeaderDecoder(10_000);
    expect(decoder.decode(encodeHeaders(Array.from({ length: 9 }, () => header)))).toHaveLength(9);
    expect(decoder.decode(encodeHeaders(Array.from({ length: 10 }, () => header)))).toBeNull();
  });
});
