import { Http2Error } from './errors.ts';
import { decodeHuffman } from './huffman.ts';

/** Names are in lower case, as senders must have them. Each character is a byte. */
export interface Header {
  readonly name: string;
  readonly value: string;
}

/** Headers that both sides know from the beginning (RFC 7541, appendix A): a name, and a value behind a blank. */
const KNOWN: readonly Header[] = [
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

/** What a table holds, in its own measure; as much as both sides begin with. */
const TABLE_BYTES = 4_096;
const ENTRY_BYTES = 32;

/** Reads the headers of one connection, each of which may refer to those before (RFC 7541). */
export class HeaderDecoder {
  readonly #maxBytes: number;
  /** The newest one last. */
  readonly #table: Header[] = [];
  #tableBytes = 0;
  #tableLimit = TABLE_BYTES;
  #block: Uint8Array = new Uint8Array(0);
  #at = 0;

  /** `maxBytes`: what the headers of one request may take. */
  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Null if there are too many; they were read all the same. Throws {@link Http2Error} if they are malformed, which ends the connection. */
  decode(block: Uint8Array): readonly Header[] | null {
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
    return bytes <= this.#maxBytes ? headers : null;
  }

  /** Null for what is no header, but changes the table. */
  #next(): Header | null {
    const first = this.#block[this.#at] as number;
    if (first >= 0x80) return this.#known(this.#integer(7));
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

  #known(index: number): Header {
    const header =
      index <= KNOWN.length ? KNOWN[index - 1] : this.#table[this.#table.length - (index - KNOWN.length)];
    if (header === undefined) throw malformed(`header ${index}, which does not exist`);
    return header;
  }

  #literal(prefixBits: number): Header {
    const index = this.#integer(prefixBits);
    const name = index === 0 ? this.#text() : this.#known(index).name;
    return { name, value: this.#text() };
  }

  #add(header: Header): void {
    const bytes = sizeOf(header);
    this.#evict(bytes);
    if (bytes > this.#tableLimit) return;
    this.#table.push(header);
    this.#tableBytes += bytes;
  }

  #evict(bytesToCome: number): void {
    while (this.#table.length > 0 && this.#tableBytes + bytesToCome > this.#tableLimit)
      this.#tableBytes -= sizeOf(this.#table.shift() as Header);
  }

  #integer(prefixBits: number): number {
    const most = 2 ** prefixBits - 1;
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
    const [start, end] = [this.#at, this.#at + length];
    if (end > this.#block.length) throw malformed('a string beyond their end');
    this.#at = end;
    if (!isHuffman) return latin1(this.#block, start, end);
    const text = decodeHuffman(this.#block, start, end);
    if (text === null) throw malformed('a string that is no Huffman code');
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

function latin1(bytes: Uint8Array, start: number, end: number): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1');
}

function malformed(what: string): Http2Error {
  return new Http2Error('compression', `the headers have ${what}`);
}

const STATUS_200 = 0x88;

/** A dynamic table size update to 0 (RFC 7541, section 6.3). It meets every limit that a client may set, then or later. */
export const NO_TABLE: Buffer = Buffer.of(0x20);

/** Encodes the headers of an answer, which refer to none before, so that the same bytes will do at any time. */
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
