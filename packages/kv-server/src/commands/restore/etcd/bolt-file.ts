import { readSync } from 'node:fs';

import { PAGE_HEADER_BYTES, type BoltMeta } from './bolt-meta.ts';
import { damaged } from './etcd-snapshot-error.ts';

export interface BoltEntry {
  readonly key: Buffer;
  readonly value: Buffer;
  readonly isBucket: boolean;
}

/** A node of a B+ tree: a page with its overflow pages, or the page within an inline bucket. */
interface TreeNode {
  readonly name: string;
  /** Throws if the bytes lie outside the node. */
  readonly read: (offset: number, length: number) => Buffer;
}

const BRANCH = 1;
const LEAF = 2;
const ELEMENT_BYTES = 16;
const BUCKET_FLAG = 1;
/** A bucket's value: its root page (0 if its only page follows inline), and a sequence number. */
const BUCKET_HEADER_BYTES = 16;
/** Every branch has at least two children, so no valid file has a deeper tree. */
const MAX_DEPTH = 64;
/**
 * Limits the memory that a damaged length field can make the reader allocate. It is far more than etcd can be
 * configured to accept in practice.
 */
const MAX_ENTRY_BYTES = 268_435_456;

/**
 * Reads the buckets of a bbolt file, which is etcd's database. The reader keeps in memory only one entry, one page for
 * each level of the tree, and one bit for each page of the file. Pages have no checksums, so every offset and page
 * number is checked.
 */
export class BoltFile {
  readonly #descriptor: number;
  readonly #meta: BoltMeta;
  readonly #buckets = new Map<string, Buffer>();

  /** The file must be at least `meta.pages` pages long. */
  constructor(descriptor: number, meta: BoltMeta) {
    this.#descriptor = descriptor;
    this.#meta = meta;
    for (const { key, value, isBucket } of this.#entriesUnder(meta.root))
      if (isBucket) this.#buckets.set(key.toString('latin1'), value);
  }

  has(bucket: string): boolean {
    return this.#buckets.has(bucket);
  }

  /** Yields the entries of a bucket, from the highest key to the lowest. Yields nothing if there is no such bucket. */
  *descending(bucket: string): Generator<BoltEntry, void, undefined> {
    const value = this.#buckets.get(bucket);
    if (value === undefined) return;
    if (value.length < BUCKET_HEADER_BYTES) throw damaged(`the bucket ${bucket} has no header`);
    const root = Number(value.readBigUInt64LE(0));
    const inline = nodeIn(`the bucket ${bucket}`, value.subarray(BUCKET_HEADER_BYTES));
    let last: Buffer | null = null;
    for (const entry of this.#entriesUnder(root === 0 ? inline : root)) {
      if (last !== null && Buffer.compare(entry.key, last) >= 0)
        throw damaged(`the bucket ${bucket} is out of order`);
      last = entry.key;
      yield entry;
    }
  }

  get(bucket: string, key: string): Buffer | null {
    for (const entry of this.descending(bucket)) if (entry.key.toString('latin1') === key) return entry.value;
    return null;
  }

  *#entriesUnder(root: number | TreeNode): Generator<BoltEntry, void, undefined> {
    const visited = new Uint8Array(Math.ceil(this.#meta.pages / 8));
    yield* this.#walk(typeof root === 'number' ? this.#nodeAt(root, visited) : root, visited, 1);
  }

  *#walk(node: TreeNode, visited: Uint8Array, depth: number): Generator<BoltEntry, void, undefined> {
    const header = node.read(0, PAGE_HEADER_BYTES);
    const [type, count] = [header.readUInt16LE(8), header.readUInt16LE(10)];
    if (type !== BRANCH && type !== LEAF) throw damaged(`${node.name} is neither a branch nor a leaf`);
    if (depth > MAX_DEPTH) throw damaged(`${node.name} lies too deep in its tree`);
    if (count === 0 && (type === BRANCH || depth > 1)) throw damaged(`${node.name} is empty`);
    for (let index = count - 1; index >= 0; index--) {
      const at = PAGE_HEADER_BYTES + index * ELEMENT_BYTES;
      const element = node.read(at, ELEMENT_BYTES);
      const offset = element.readUInt32LE(type === BRANCH ? 0 : 4);
      // The first key must directly follow the last element. This check detects a damaged count, which would otherwise
      // hide entries.
      if (index === 0 && offset !== count * ELEMENT_BYTES)
        throw damaged(`${node.name} does not have the ${count} entries that it counts`);
      if (type === BRANCH) {
        yield* this.#walk(this.#nodeAt(Number(element.readBigUInt64LE(8)), visited), visited, depth + 1);
        continue;
      }
      const keyBytes = element.readUInt32LE(8);
      const content = node.read(at + offset, keyBytes + element.readUInt32LE(12));
      yield {
        key: content.subarray(0, keyBytes),
        value: content.subarray(keyBytes),
        isBucket: (element.readUInt32LE(0) & BUCKET_FLAG) !== 0,
      };
    }
  }

  #nodeAt(page: number, visited: Uint8Array): TreeNode {
    const { pageBytes, pages } = this.#meta;
    const name = `page ${page}`;
    if (page < 2 || page >= pages) throw damaged(`a tree refers to ${name}, of ${pages} pages`);
    const start = page * pageBytes;
    const first = this.#read(start, pageBytes);
    if (Number(first.readBigUInt64LE(0)) !== page) throw damaged(`${name} has the number of another page`);
    const end = page + 1 + first.readUInt32LE(12);
    if (end > pages) throw damaged(`${name} overflows beyond the last page`);
    for (let each = page; each < end; each++) {
      const [byte, bit] = [Math.floor(each / 8), 1 << (each % 8)];
      if (((visited[byte] as number) & bit) !== 0) throw damaged(`a tree reaches page ${each} twice`);
      visited[byte] = (visited[byte] as number) | bit;
    }
    const read = (offset: number, length: number): Buffer => {
      if (offset + length <= pageBytes) return first.subarray(offset, offset + length);
      if (offset + length > (end - page) * pageBytes || length > MAX_ENTRY_BYTES) throw beyond(name);
      return this.#read(start + offset, length);
    };
    return { name, read };
  }

  #read(position: number, length: number): Buffer {
    const bytes = Buffer.allocUnsafe(length);
    for (let filled = 0; filled < length;) {
      const count = readSync(this.#descriptor, bytes, filled, length - filled, position + filled);
      if (count === 0) throw damaged('it became shorter while it was read');
      filled += count;
    }
    return bytes;
  }
}

function nodeIn(name: string, bytes: Buffer): TreeNode {
  const read = (offset: number, length: number): Buffer => {
    if (offset + length > bytes.length) throw beyond(name);
    return bytes.subarray(offset, offset + length);
  };
  return { name, read };
}

function beyond(name: string): Error {
  return damaged(`an entry reaches beyond ${name}`);
}
