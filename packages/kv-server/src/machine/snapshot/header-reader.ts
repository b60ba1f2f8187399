import { crc32 } from 'node:zlib';

import { HeaderParser } from './header-json.ts';
import { RECORD, RECORD_HEADER_BYTES, SnapshotError } from './snapshot-records.ts';

/** Reads the first record of a snapshot from chunks of any size, without collecting its bytes. */
export class HeaderReader {
  /** The CRC-32 of the record, as far as it was read. */
  checksum = 0;
  /** The length and the type of the record. */
  #start: Buffer = Buffer.alloc(0);
  #bodyBytes = 0;
  #parser = new HeaderParser();

  /** Returns the rest of the chunk if the record ends in it, and null otherwise. Throws {@link SnapshotError}. */
  push(chunk: Uint8Array): Uint8Array | null {
    const start = chunk.subarray(0, RECORD_HEADER_BYTES - this.#start.length);
    this.#start = Buffer.concat([this.#start, start]);
    if (this.#start.length < RECORD_HEADER_BYTES) return null;
    const type = this.#start[4];
    if (type !== RECORD.header) throw new SnapshotError(`the snapshot begins with a record of type ${type}`);
    const missing = this.#start.readUInt32LE() - this.#bodyBytes;
    const body = chunk.subarray(start.length, start.length + missing);
    if (start.length > 0) this.checksum = crc32(this.#start);
    if (body.length > 0) this.checksum = crc32(body, this.checksum);
    this.#bodyBytes += body.length;
    readable(() => this.#parser.push(body));
    return body.length < missing ? null : chunk.subarray(start.length + missing);
  }

  /** The fields of the complete record. Throws {@link SnapshotError}. */
  takeFields(): Readonly<Record<string, unknown>> {
    const parser = this.#parser;
    // The parser's lists are not needed while the keys are read.
    this.#parser = new HeaderParser();
    return readable(() => parser.end() as Record<string, unknown>);
  }
}

function readable<Value>(parse: () => Value): Value {
  try {
    return parse();
  } catch (cause) {
    throw new SnapshotError('the header is not readable', { cause });
  }
}
