import { owned } from '@seaworthy/core/internal';

import { Http2Error } from './errors.ts';
import { decodeHuffman } from './huffman.ts';

/** A header field. Senders must use lower-case names. Each character represents one byte. */
export interface Header {
  readonly name: string;
  readonly value: string;
}

/**
 * The static table (RFC 7541, appendix A). An entry is a name, optionally followed by a space and a value.
 */
const STATIC_TABLE: readonly Header[] = [
  ':authority|:method GET|:method POST|:path /|:path /index.html|:scheme http|:scheme https|:status 200|:status 204',
  ':status 206|:status 304|:status 400|:status 404|:status 500|accept-charset|accept-encoding gzip, deflate',
  'accept-language|accept-ranges|accept|access-control-allow-origin|age|allow|authorization|cache-control',
  'content-disposition|content-encoding|content-language|content-length|content-location|content-range|content-type',
  'cookie|date|etag|expect|expires|from|host|if-match|if-modified-since|if-none-match|if-range|if-unmodified-since',
  'last-modified|link|location|max-forwards|proxy-authenticate|proxy-authorization|range|referer|refresh|retry-after',
  'server|set-cookie|strict-transport-security|transfer-encoding|user-agent|vary|via|www-authenticate',
]
  .flatMap((line) => line.split('|'))
  .map((text) => {
    const cut = text.indexOf(' ');
    return cut < 0 ? { name: text, value: '' } : { name: text.slice(0, cut), value: text.slice(cut + 1) };
  });

/** Maximum size of the dynamic table, as RFC 7541, section 4.1 measures it; the protocol's default. */
const TABLE_BYTES = 4_096;
const ENTRY_BYTES = 32;
const NO_BYTES = Buffer.alloc(0);

/** The HPACK decoder of one connection (RFC 7541). It is stateful, because a header may refer to earlier headers. */
export class HeaderDecoder {
  readonly #maxBytes: number;
  /** The dynamic table, the newest entry last. */
  readonly #table: Header[] = [];
  #tableBytes = 0;
  #tableLimit = TABLE_BYTES;
  #block: Buffer = NO_BYTES;
  #at = 0;
  #isTableChanged = false;
  /**
   * The previous block, if it did not change the dynamic table. It is cached because most clients send the same bytes
   * with every call.
   */
  #previous: { readonly block: Buffer; readonly headers: readonly Header[] | null } | null = null;

  /** `maxBytes`: the maximum decoded size of one header block. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Returns null if the headers exceed `maxBytes`; the dynamic table is updated even then. Throws
   * {@link Http2Error} if they are malformed, which ends the connection. A repeated block may give the same
   * array again.
   */
  decode(block: Buffer): readonly Header[] | null {
    if (this.#previous?.block.equals(block) === true) return this.#previous.headers;
    this.#previous = null;
    const { headers, isTableChanged } = this.#decodeAnew(block);
    this.#block = NO_BYTES;
    if (!isTableChanged) this.#previous = { block: owned(block), headers };
    return headers;
  }

  #decodeAnew(block: Buffer): { headers: readonly Header[] | null; isTableChanged: boolean } {
    this.#isTableChanged = false;
    this.#block = block;
    this.#at = 0;
    const headers: Header[] = [];
    let bytes = 0;
    while (this.#at < block.length) {
      const header = this.#next();
      if (header === null && bytes > 0) throw malformed('a table size update that is not at their beginning');
      if (header === null) continue;
      bytes += sizeOf(header);
      if (bytes <= this.#maxBytes) headers.push(header);
    }
    return { headers: bytes <= this.#maxBytes ? headers : null, isTableChanged: this.#isTableChanged };
  }

  /** Returns null for a dynamic table size update. */
  #next(): Header | null {
    const first = this.#block[this.#at] as number;
    if (first >= 0x80) return this.#indexed(this.#integer(7));
    if (first >= 0x40) {
      const header = this.#literal(6);
      this.#add(header);
      return header;
    }
    if (first < 0x20) return this.#literal(4);
    const limit = this.#integer(5);
    if (limit > TABLE_BYTES) throw malformed('a table that is too large');
    this.#tableLimit = limit;
    this.#evict(0);
    return null;
  }

  #indexed(index: number): Header {
    const header =
      index <= STATIC_TABLE.length
        ? STATIC_TABLE[index - 1]
        : this.#table[this.#table.length - (index - STATIC_TABLE.length)];
    if (header === undefined) throw malformed(`header ${index}, which does not exist`);
    return header;
  }

  #literal(prefixBits: number): Header {
    const index = this.#integer(prefixBits);
    const name = index === 0 ? this.#text() : this.#indexed(index).name;
    return { name, value: this.#text() };
  }

  #add(header: Header): void {
    const bytes = sizeOf(header);
    this.#evict(bytes);
    if (bytes > this.#tableLimit) return;
    this.#table.push(header);
    this.#tableBytes += bytes;
  }

  /** Called at the start of every change to the table or its size. */
  #evict(bytesToCome: number): void {
    this.#isTableChanged = true;
    while (this.#table.length > 0 && this.#tableBytes + bytesToCome > this.#tableLimit)
      this.#tableBytes -= sizeOf(this.#table.shift() as Header);
  }

  #integer(prefixBits: number): number {
    const most = (1 << prefixBits) - 1;
    let value = this.#byte() & most;
    if (value < most) return value;
    for (let factor = 1; factor <= 2 ** 21; factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    throw malformed('a number that is too large');
  }

  #text(): string {
    const isHuffman = (this.#block[this.#at] ?? 0) >= 0x80;
    const length = this.#integer(7);
    const start = this.#at;
    const end = start + length;
    if (end > this.#block.length) throw malformed('a string beyond their end');
    this.#at = end;
    if (!isHuffman) return this.#block.toString('latin1', start, end);
    const text = decodeHuffman(this.#block, start, end);
    if (text === null) throw malformed('a string with an invalid Huffman code');
    return text;
  }

  #byte(): number {
    const byte = this.#block[this.#at++];
    if (byte === undefined) throw malformed('a piece that is missing');
    return byte;
  }
}

function sizeOf({ name, value }: Header): number {
  return ENTRY_BYTES + name.length + value.length;
}

function malformed(what: string): Http2Error {
  return new Http2Error('compression', `the headers have ${what}`);
}

const STATUS_200 = 0x88;

/**
 * A dynamic table size update to 0 (RFC 7541, section 6.3). That size satisfies any limit that a client may set, now or
 * later.
 */
export const NO_TABLE: Buffer = Buffer.of(0x20);

/** Encodes response headers without the dynamic table, so that the bytes can be reused on any stream. */
export function encodeHeaders(headers: readonly Header[]): Buffer {
  const pieces: Buffer[] = [];
  for (const { name, value } of headers) {
    if (name === ':status' && value === '200') pieces.push(Buffer.of(STATUS_200));
    else pieces.push(Buffer.of(0), textOf(name), textOf(value));
  }
  return Buffer.concat(pieces);
}

const SHORT = 127;

function textOf(text: string): Buffer {
  const bytes = Buffer.from(text, 'latin1');
  const length: number[] = [Math.min(bytes.length, SHORT)];
  for (let rest = bytes.length - SHORT; rest >= 0; rest = rest < 128 ? -1 : Math.floor(rest / 128))
    length.push(rest < 128 ? rest : (rest % 128) + 128);
  return Buffer.concat([Buffer.from(length), bytes]);
}
