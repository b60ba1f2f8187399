import { ByteReader } from './byte-reader.ts';
import { ByteWriter } from './byte-writer.ts';
import { WireError } from './errors.ts';

/** A key with its value, revisions and lease. */
export interface KeyItem {
  readonly key: Uint8Array;
  /** Empty if only keys were requested. */
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** The lease that the key is attached to; 0 for none. */
  readonly lease: number;
}

/** The result of an `Action`. */
export type Outcome<Item = KeyItem> =
  | {
      readonly did: 'get';
      readonly items: readonly Item[];
      /** The number of existing keys among those scanned. */
      readonly count: number;
      /**
       * The continuation key. The next page starts at this key or, in a reverse read, just before it. Null at the end
       * of the range.
       */
      readonly next: Uint8Array | null;
    }
  | { readonly did: 'put' | 'append'; readonly previous: Item | null }
  | { readonly did: 'add'; readonly value: number }
  | { readonly did: 'delete'; readonly deleted: number; readonly previous: readonly Item[] }
  | { readonly did: 'choose'; readonly succeeded: boolean; readonly outcomes: readonly Outcome<Item>[] }
  /** The result of `grant`, `renew` and `lease`. If there is no such lease, both times are 0. */
  | {
      readonly did: 'lease';
      readonly lease: number;
      readonly ttlMs: number;
      readonly leftMs: number;
      readonly keys: readonly Uint8Array[];
    }
  | { readonly did: 'leases'; readonly leases: readonly number[] }
  | { readonly did: 'compact'; readonly revision: number };

const OUTCOMES = [
  'get',
  'put',
  'append',
  'add',
  'delete',
  'choose',
  'lease',
  'leases',
  'compact',
] as const satisfies readonly Outcome['did'][];

/** @internal */
export function encodeOutcomes(outcomes: readonly WrittenOutcome[]): Uint8Array {
  const writer = new ByteWriter(outcomes.reduce((sum, outcome) => sum + expectedBytes(outcome), SMALL_BYTES));
  writeOutcomes(writer, outcomes);
  return writer.finish();
}

const SMALL_BYTES = 64;
/** The approximate overhead of an item besides its key and value. */
const ITEM_BYTES = 16;

function expectedBytes(outcome: WrittenOutcome): number {
  // The length of a key takes at most three bytes.
  if (outcome.did === 'lease') return outcome.keys.reduce((sum, key) => sum + 3 + key.length, SMALL_BYTES);
  if (outcome.did !== 'get') return SMALL_BYTES;
  let bytes = SMALL_BYTES + (outcome.next?.length ?? 0);
  if (outcome.items instanceof ItemList) return bytes + outcome.items.bytes;
  for (const { key, value } of outcome.items) bytes += ITEM_BYTES + key.length + value.length;
  return bytes;
}

/** @internal Writes an item: the lengths of its key and value, then its numeric fields, then the key and the value. */
export function writeItem(writer: ByteWriter, item: KeyItem): void {
  writeHead(writer, item.key.length, item.value.length, item);
  writer.raw(item.key, 0, item.key.length);
  writer.raw(item.value, 0, item.value.length);
}

function writeHead(
  writer: ByteWriter,
  keyLength: number,
  valueLength: number,
  { createRevision, modRevision, version, lease }: Omit<KeyItem, 'key' | 'value'>,
): void {
  writer.uint(keyLength);
  writer.uint(valueLength);
  writer.uint(createRevision);
  writer.uint(modRevision);
  writer.uint(version);
  writer.uint(lease);
}

/**
 * @internal An item decoded in place. Creating views would dominate the cost, so they are created
 *   on demand.
 */
export class ItemInPlace {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: number;
  readonly #reader: ByteReader;
  readonly #keyStart: number;
  readonly #keyLength: number;
  readonly #valueLength: number;

  /** Reads the next item. The first `scopeBytes` of its key are left out. */
  constructor(reader: ByteReader, scopeBytes = 0) {
    const keyLength = reader.uint();
    const hidden = Math.min(scopeBytes, keyLength);
    this.#valueLength = reader.uint();
    this.createRevision = reader.uint();
    this.modRevision = reader.uint();
    this.version = reader.uint();
    this.lease = reader.uint();
    this.#reader = reader;
    this.#keyStart = reader.skip(keyLength + this.#valueLength) + hidden;
    this.#keyLength = keyLength - hidden;
  }

  get keyBytes(): Uint8Array {
    return this.#reader.view(this.#keyStart, this.#keyLength);
  }

  get value(): Uint8Array {
    return this.#reader.view(this.#keyStart + this.#keyLength, this.#valueLength);
  }
}

/** @internal Decodes the next item. */
export type ReadItem<Item> = (reader: ByteReader) => Item;

/** @internal */
export function readItem(reader: ByteReader): KeyItem {
  const { keyBytes: key, value, createRevision, modRevision, version, lease } = new ItemInPlace(reader);
  return { key, value, createRevision, modRevision, version, lease };
}

/**
 * A list that encodes each item as it is added. On a server, creating an object for each of a thousand keys would
 * dominate the cost.
 *
 * @internal
 */
export class ItemList {
  readonly #writer: ByteWriter;
  #length = 0;
  #isWritten = false;

  /** `capacity` is the expected size in bytes. */
  constructor(capacity?: number) {
    this.#writer = ByteWriter.passing(capacity);
  }

  get length(): number {
    return this.#length;
  }

  get bytes(): number {
    return this.#writer.length;
  }

  /** Adds an item; `content` is its key followed by its value. */
  add(content: Uint8Array, keyLength: number, numbers: Omit<KeyItem, 'key' | 'value'>): void {
    writeHead(this.#writer, keyLength, content.length - keyLength, numbers);
    this.#writer.raw(content, 0, content.length);
    this.#length++;
  }

  /** @internal */
  writeTo(writer: ByteWriter): void {
    if (this.#isWritten) throw new RangeError('a list is written only once');
    this.#isWritten = true;
    writer.uint(this.#length);
    this.#writer.finishInto(writer);
  }
}

/** @internal An {@link Outcome} whose items may be encoded already. */
export type WrittenOutcome =
  | Exclude<Outcome, { did: 'get' | 'choose' }>
  | {
      readonly did: 'get';
      readonly items: ItemList | readonly KeyItem[];
      readonly count: number;
      readonly next: Uint8Array | null;
    }
  | { readonly did: 'choose'; readonly succeeded: boolean; readonly outcomes: readonly WrittenOutcome[] };

function writeList<Item>(
  writer: ByteWriter,
  items: readonly Item[],
  write: (writer: ByteWriter, item: Item) => void,
): void {
  writer.uint(items.length);
  for (const item of items) write(writer, item);
}

function readList<Item>(reader: ByteReader, read: (reader: ByteReader) => Item): readonly Item[] {
  const count = reader.uint();
  const items: Item[] = [];
  while (items.length < count) items.push(read(reader));
  return items;
}

function writeOutcomes(writer: ByteWriter, outcomes: readonly WrittenOutcome[]): void {
  writeList(writer, outcomes, writeOutcome);
}

function writeOutcome(writer: ByteWriter, outcome: WrittenOutcome): void {
  writer.byte(OUTCOMES.indexOf(outcome.did));
  switch (outcome.did) {
    case 'get':
      if (outcome.items instanceof ItemList) outcome.items.writeTo(writer);
      else writeList(writer, outcome.items, writeItem);
      writer.uint(outcome.count);
      writeList(writer, outcome.next === null ? [] : [outcome.next], writeBytes);
      return;
    case 'put':
    case 'append':
      writeList(writer, outcome.previous === null ? [] : [outcome.previous], writeItem);
      return;
    case 'add':
      writer.float(outcome.value);
      return;
    case 'delete':
      writer.uint(outcome.deleted);
      writeList(writer, outcome.previous, writeItem);
      return;
    case 'choose':
      writer.byte(outcome.succeeded ? 1 : 0);
      writeOutcomes(writer, outcome.outcomes);
      return;
    case 'lease':
      writer.uint(outcome.lease);
      writer.uint(outcome.ttlMs);
      writer.uint(outcome.leftMs);
      writeList(writer, outcome.keys, writeBytes);
      return;
    case 'leases':
      writeList(writer, outcome.leases, (_, lease) => {
        writer.uint(lease);
      });
      return;
    case 'compact':
      writer.uint(outcome.revision);
      return;
  }
}

function writeBytes(writer: ByteWriter, bytes: Uint8Array): void {
  writer.bytes(bytes);
}

/**
 * Decodes a transaction's results; byte fields are views. Throws {@link WireError} if they are
 * malformed.
 */
export function decodeOutcomes(bytes: Uint8Array): readonly Outcome[] {
  return decodeOutcomesWith(bytes, readItem);
}

/** @internal */
export function decodeOutcomesWith<Item>(bytes: Uint8Array, read: ReadItem<Item>): readonly Outcome<Item>[] {
  const reader = new ByteReader(bytes);
  const outcomes = readOutcomes(reader, read);
  reader.end();
  return outcomes;
}

function readOutcomes<Item>(reader: ByteReader, read: ReadItem<Item>): readonly Outcome<Item>[] {
  return readList(reader, () => readOutcome(reader, read));
}

function readOutcome<Item>(reader: ByteReader, read: ReadItem<Item>): Outcome<Item> {
  const did = OUTCOMES[reader.byte()];
  if (did === undefined) throw new WireError('invalid_request', 'an unknown kind of outcome');
  switch (did) {
    case 'get': {
      const items = readList(reader, read);
      const count = reader.uint();
      return { did, items, count, next: readList(reader, (each) => each.bytes())[0] ?? null };
    }
    case 'put':
    case 'append':
      return { did, previous: readList(reader, read)[0] ?? null };
    case 'add':
      return { did, value: reader.float() };
    case 'delete':
      return { did, deleted: reader.uint(), previous: readList(reader, read) };
    case 'choose':
      return { did, succeeded: reader.byte() === 1, outcomes: readOutcomes(reader, read) };
    case 'lease':
      return {
        did,
        lease: reader.uint(),
        ttlMs: reader.uint(),
        leftMs: reader.uint(),
        keys: readList(reader, (each) => each.bytes()),
      };
    case 'leases':
      return { did, leases: readList(reader, (each) => each.uint()) };
    case 'compact':
      return { did, revision: reader.uint() };
  }
}
