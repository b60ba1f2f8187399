import { readSync } from 'node:fs';

import { fnv1a } from '../../../util/fnv1a.ts';

/** The root of one committed transaction of a bbolt file. Pages 0 and 1 hold the roots of the last two transactions. */
export interface BoltMeta {
  readonly pageBytes: number;
  /** The page of the bucket that holds all other buckets. */
  readonly root: number;
  /** The number of pages in use or free. The file may be longer. */
  readonly pages: number;
  readonly transaction: bigint;
}

export const PAGE_HEADER_BYTES = 16;

const MAGIC = 0xed0c_daed;
const VERSION = 2;
/** The offsets of the fields, counted from the end of the page header. All numbers are little-endian. */
const AT = { version: 4, pageBytes: 8, root: 16, pages: 40, transaction: 48, checksum: 56, end: 64 } as const;
/** A file has the page size of the machine that created it. */
const PAGE_SIZES: readonly number[] = [1_024, 2_048, 4_096, 8_192, 16_384, 32_768, 65_536];

/** Whether a file is a bbolt database, even if one of its meta pages is damaged. */
export function isBoltFile(descriptor: number): boolean {
  return bodyAt(descriptor, 0).readUInt32LE(0) === MAGIC || readMetas(descriptor).length > 0;
}

/** The meta pages with valid checksums, newest first. */
export function readMetas(descriptor: number): readonly BoltMeta[] {
  const first = metaAt(descriptor, 0);
  const second = (first === null ? PAGE_SIZES : [first.pageBytes])
    .map((size) => ({ size, meta: metaAt(descriptor, size) }))
    .find(({ size, meta }) => meta?.pageBytes === size)?.meta;
  return [first ?? [], second ?? []].flat().sort((a, b) => Number(b.transaction - a.transaction));
}

function metaAt(descriptor: number, position: number): BoltMeta | null {
  const body = bodyAt(descriptor, position);
  const pageBytes = body.readUInt32LE(AT.pageBytes);
  const isValid =
    body.readUInt32LE(0) === MAGIC &&
    body.readUInt32LE(AT.version) === VERSION &&
    PAGE_SIZES.includes(pageBytes) &&
    body.readBigUInt64LE(AT.checksum) === fnv1a(body.subarray(0, AT.checksum));
  if (!isValid) return null;
  return {
    pageBytes,
    root: Number(body.readBigUInt64LE(AT.root)),
    pages: Number(body.readBigUInt64LE(AT.pages)),
    transaction: body.readBigUInt64LE(AT.transaction),
  };
}

/** Reads the body of a meta page. Bytes beyond the end of the file are zero. */
function bodyAt(descriptor: number, position: number): Buffer {
  const body = Buffer.alloc(AT.end);
  readSync(descriptor, body, 0, body.length, position + PAGE_HEADER_BYTES);
  return body;
}
