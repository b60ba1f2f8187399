import { valueBytes, type Bytes } from '../keys/bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { asItem, plainItem } from '../keys/plain-item.ts';
import type { RangeSnapshot } from '../keys/read-range.ts';
import type { KeyEvent } from '../keys/watch.ts';
import { binaryString, compareBytes } from '../util/byte-strings.ts';

/** Matches text that is identical to its `binaryString`. */
const ASCII = /^[ -~]*$/;
const NO_BYTES = new Uint8Array(0);

/** The keys of a mirror. Each method changes them in one synchronous step, so no reader sees a partial update. */
export class MirrorCopy {
  /** Keyed by binary string, because different keys that are not UTF-8 may decode to the same text. */
  readonly #items = new Map<string, KeyValue>();
  /** This array is replaced rather than modified, so that open iterators keep seeing their revision. */
  #sorted: readonly KeyValue[] | undefined;

  constructor(items: readonly KeyValue[]) {
    for (const item of items) this.#items.set(binaryString(item.keyBytes), copyOf(item));
  }

  get size(): number {
    return this.#items.size;
  }

  get sorted(): readonly KeyValue[] {
    return (this.#sorted ??= [...this.#items.keys()].sort().map((id) => this.#items.get(id) as KeyValue));
  }

  get(key: Bytes): KeyValue | null {
    const id = typeof key === 'string' && ASCII.test(key) ? key : binaryString(valueBytes(key));
    return this.#items.get(id) ?? null;
  }

  /** Applies the changes of one revision, and returns them with each key's previous state. */
  apply(changes: readonly KeyValue[]): KeyEvent[] {
    if (changes.length > 0) this.#sorted = undefined;
    return changes.map((change) => {
      const [id, item] = [binaryString(change.keyBytes), copyOf(change)];
      const previous = this.#items.get(id) ?? null;
      if (item.version === 0) this.#items.delete(id);
      else this.#items.set(id, item);
      return asItem({ type: item.version === 0 ? 'delete' : 'put', ...item, previous } as const);
    });
  }

  /** Replaces the keys with a new read of the range, and returns the differences in key order. */
  replace({ items, revision }: RangeSnapshot): KeyEvent[] {
    const gone = new Map(this.#items);
    const changes = items.filter((item) => {
      const id = binaryString(item.keyBytes);
      const known = gone.get(id);
      gone.delete(id);
      return known === undefined || !isSame(known, item);
    });
    const deleted = { value: NO_BYTES, createRevision: 0, modRevision: revision, version: 0, lease: 0 };
    for (const { keyBytes } of gone.values()) changes.push(plainItem(keyBytes, deleted, revision));
    return this.apply(changes.sort((a, b) => compareBytes(a.keyBytes, b.keyBytes)));
  }
}

/**
 * Gives an item the same shape whether it came from a read or from a watch. Its `revision` is that of its last change.
 */
function copyOf(item: KeyValue): KeyValue {
  const { key, text, createRevision, modRevision, version, lease, keyBytes, value } = item;
  return asItem({
    key,
    text,
    revision: modRevision,
    createRevision,
    modRevision,
    version,
    lease,
    keyBytes,
    value,
  });
}

/** Equal revisions are not enough, because a new cluster that started empty reuses the same numbers. */
function isSame(a: KeyValue, b: KeyValue): boolean {
  return (
    a.modRevision === b.modRevision &&
    a.createRevision === b.createRevision &&
    a.version === b.version &&
    a.lease === b.lease &&
    compareBytes(a.value, b.value) === 0
  );
}
