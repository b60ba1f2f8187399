import type { KeyValue } from '../keys/key-value.ts';
import { asItem } from '../keys/plain-item.ts';
import type { KeyEvent, RevisionEvents, Watch } from '../keys/watch.ts';
import type { CallOptions } from '../options.ts';
import { derived } from '../util/interruptible.ts';
import type { JsonDecoder, TypedItem } from './json-codec.ts';

/** A change in a typed scope. The `value` of a deletion is null. */
export type TypedEvent<Value> = Omit<KeyEvent, 'type' | 'value' | 'json' | 'previous'> & {
  readonly previous: TypedItem<Value, KeyValue> | null;
} & ({ readonly type: 'put'; readonly value: Value } | { readonly type: 'delete'; readonly value: null });

/** The typed form of `event`. If `item` is null, the result is a deletion. */
export function typedEvent<Value>(
  event: KeyEvent,
  item: { readonly value: Value } | null,
  previous: TypedItem<Value, KeyValue> | null,
): TypedEvent<Value> {
  if (item !== null) return asItem({ ...event, type: 'put', value: item.value, previous } as const);
  const gone = { type: 'delete', text: '', value: null, createRevision: 0, version: 0, lease: 0 } as const;
  return asItem({ ...event, ...gone, previous });
}

/** A {@link Watch} whose values are validated and typed. */
export class TypedWatch<Value> implements AsyncIterable<TypedEvent<Value>> {
  readonly #watch: Watch;
  readonly #codec: JsonDecoder<Value>;

  /** @internal */
  constructor(watch: Watch, codec: JsonDecoder<Value>) {
    this.#watch = watch;
    this.#codec = codec;
  }

  /** Everything up to this revision was delivered, or reported as invalid. */
  get revision(): number {
    return this.#watch.revision;
  }

  /** See {@link Watch.ready}. */
  async ready(options?: CallOptions): Promise<this> {
    await this.#watch.ready(options);
    return this;
  }

  /** See {@link Watch.synced}. */
  async synced(options?: CallOptions): Promise<this> {
    await this.#watch.synced(options);
    return this;
  }

  [Symbol.asyncIterator](): AsyncGenerator<TypedEvent<Value>, void, undefined> {
    return derived(this.#watch[Symbol.asyncIterator](), (events) => this.#events(events));
  }

  /** Iterates over the changes grouped by revision. */
  revisions(): AsyncGenerator<
    Omit<RevisionEvents, 'events'> & { readonly events: readonly TypedEvent<Value>[] },
    void,
    undefined
  > {
    return derived(this.#watch.revisions(), (groups) => this.#revisions(groups));
  }

  async *#events(events: AsyncIterable<KeyEvent>): AsyncGenerator<TypedEvent<Value>, void, undefined> {
    for await (const event of events) {
      const typed = await this.#decode(event);
      if (typed !== null) yield typed;
    }
  }

  async *#revisions(groups: AsyncIterable<RevisionEvents>): ReturnType<TypedWatch<Value>['revisions']> {
    for await (const group of groups) {
      const events: TypedEvent<Value>[] = [];
      for (const event of group.events) {
        const typed = await this.#decode(event);
        if (typed !== null) events.push(typed);
      }
      if (events.length > 0 || group.initial === true) yield { ...group, events };
    }
  }

  async #decode(event: KeyEvent): Promise<TypedEvent<Value> | null> {
    const item = event.type === 'put' ? await this.#codec.decodeOrSkip(event) : null;
    if (event.type === 'put' && item === null) return null;
    return typedEvent(event, item, event.previous && (await this.#codec.decodeOrSkip(event.previous)));
  }
}
