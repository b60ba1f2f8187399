import { keyToString, mapKeyOf, MAX_MAP_KEY_BYTES } from '../bytes.ts';
import { weightOf } from '../keys/overhead.ts';

/** The keys of a lease, as strings of one character per byte. */
export class KeySet implements Iterable<string> {
  readonly #short = new Set<string>();
  /** Long keys, indexed by their digests. Few leases have any. */
  #long: Map<string, string> | null = null;
  #weight = 0;
  #bytes = 0;

  get size(): number {
    return this.#short.size + (this.#long?.size ?? 0);
  }

  /** The sum of {@link weightOf} for all keys. */
  get weight(): number {
    return this.#weight;
  }

  /** The sum of the lengths of all keys. */
  get bytes(): number {
    return this.#bytes;
  }

  has(key: Uint8Array): boolean {
    return this.#holderOf(key)?.has(mapKeyOf(key)) === true;
  }

  add(key: Uint8Array): void {
    const { size } = this;
    if (key.length <= MAX_MAP_KEY_BYTES) this.#short.add(keyToString(key));
    else (this.#long ??= new Map()).set(mapKeyOf(key), keyToString(key));
    if (this.size === size) return;
    this.#weight += weightOf(key);
    this.#bytes += key.length;
  }

  delete(key: Uint8Array): void {
    if (this.#holderOf(key)?.delete(mapKeyOf(key)) !== true) return;
    this.#weight -= weightOf(key);
    this.#bytes -= key.length;
  }

  [Symbol.iterator](): Iterator<string> {
    return (this.#long === null ? this.#short : [...this.#short, ...this.#long.values()]).values();
  }

  #holderOf(key: Uint8Array): Set<string> | Map<string, string> | null {
    return key.length <= MAX_MAP_KEY_BYTES ? this.#short : this.#long;
  }
}
