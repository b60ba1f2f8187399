import type { Bytes } from '../keys/bytes.ts';
import type { KeyValue } from '../keys/key-value.ts';
import { asItem } from '../keys/plain-item.ts';
import type { KeyEvent } from '../keys/watch.ts';
import type { CallOptions } from '../options.ts';
import type { Mirror, MirrorChange, MirrorEvents, Prepare } from '../recipes/mirror.ts';
import type { JsonDecoder, TypedItem } from './json-codec.ts';
import { typedEvent, type TypedEvent } from './typed-watch.ts';

/**
 * A {@link Mirror} whose values are validated and typed as they arrive. A key whose value was
 * reported to `onInvalid` counts as missing.
 */
export class TypedMirror<Value> implements Iterable<TypedItem<Value, KeyValue>>, AsyncDisposable {
  readonly #mirror: Mirror;
  readonly #decoded: Decoded<Value>;

  /** @internal */
  static async open<Value>(
    open: (prepare: Prepare) => Promise<Mirror>,
    codec: JsonDecoder<Value>,
  ): Promise<TypedMirror<Value>> {
    const decoded: Decoded<Value> = { items: new WeakMap(), hasSkipped: false };
    const mirror = await open(async (items) => {
      for (const item of items) {
        if (item.version === 0) continue;
        const typed = await codec.decodeOrSkip(item);
        if (typed === null) decoded.hasSkipped = true;
        else decoded.items.set(item.value, keyOf(typed));
      }
    });
    return new TypedMirror(mirror, decoded);
  }

  private constructor(mirror: Mirror, decoded: Decoded<Value>) {
    this.#mirror = mirror;
    this.#decoded = decoded;
  }

  /** See {@link Mirror.revision}. */
  get revision(): number {
    return this.#mirror.revision;
  }

  /** See {@link Mirror.current}. */
  get current(): boolean {
    return this.#mirror.current;
  }

  /** See {@link Mirror.signal}. */
  get signal(): AbortSignal {
    return this.#mirror.signal;
  }

  get size(): number {
    return this.#decoded.hasSkipped ? [...this].length : this.#mirror.size;
  }

  /** Returns null if the key does not exist or is outside the range. */
  get(key: Bytes): TypedItem<Value, KeyValue> | null {
    return this.#typed(this.#mirror.get(key));
  }

  has(key: Bytes): boolean {
    return this.get(key) !== null;
  }

  /** The keys in order, as they are now: later changes do not affect the iterator. */
  [Symbol.iterator](): IterableIterator<TypedItem<Value, KeyValue>> {
    return [...this.#mirror].flatMap((item) => this.#typed(item) ?? []).values();
  }

  /** See {@link Mirror.on}. */
  on<Name extends keyof MirrorEvents>(
    name: Name,
    listener: (event: MirrorEvents<TypedEvent<Value>>[Name]) => unknown,
  ): () => void {
    if (name !== 'change' || typeof listener !== 'function')
      return this.#mirror.on(name, listener as (event: unknown) => unknown);
    const onChange = listener as (change: MirrorChange<TypedEvent<Value>>) => unknown;
    return this.#mirror.on('change', (change) => {
      const events = change.events.flatMap((event) => this.#typedEvent(event) ?? []);
      return events.length === 0 ? undefined : onChange({ ...change, events });
    });
  }

  /** See {@link Mirror.waitFor}. */
  async waitFor(revision: number, options?: CallOptions): Promise<void> {
    await this.#mirror.waitFor(revision, options);
  }

  /** Stops following the store. Safe to call twice. */
  close(): void {
    this.#mirror.close();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#mirror[Symbol.asyncDispose]();
  }

  #typed(item: KeyValue | null): TypedItem<Value, KeyValue> | null {
    return (item && this.#decoded.items.get(item.value)) ?? null;
  }

  #typedEvent(event: KeyEvent): TypedEvent<Value> | null {
    const [item, previous] = [this.#typed(event), this.#typed(event.previous)];
    return item === null && previous === null ? null : typedEvent(event, item, previous);
  }
}

interface Decoded<Value> {
  /**
   * The decoded items, keyed by the byte array of their value. All of the mirror's representations of one item share
   * that array.
   */
  readonly items: WeakMap<Uint8Array, TypedItem<Value, KeyValue>>;
  hasSkipped: boolean;
}

/** A key as a mirror shows it: without the fields of an event, and with the revision of its last change. */
function keyOf<Value>(item: TypedItem<Value, KeyValue>): TypedItem<Value, KeyValue> {
  const { key, text, createRevision, modRevision, version, lease, keyBytes, value } = item;
  const revision = modRevision;
  return asItem({ key, text, revision, createRevision, modRevision, version, lease, keyBytes, value });
}
