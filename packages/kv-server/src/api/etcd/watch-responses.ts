import { decodeChanges, type KeyChange } from '@seaworthy/client/wire';

import { itemBytes } from '../../machine/transactions/ranges.ts';
import { SharedFields } from '../grpc/message-type.ts';
import { watchResponse, type Event, type Header } from './messages.ts';
import type { EtcdStore } from './store.ts';

/** For a watch with `fragment`, larger responses are split. */
const FRAGMENT_BYTES = 1_048_576;

/**
 * Changes encoded once as watch responses, whole or in fragments, for all watchers that receive them. Only
 * `watch_id` is left to add.
 */
export class WatchResponses {
  readonly #store: EtcdStore;
  readonly #header: Header;
  readonly #changes: readonly KeyChange[];
  #whole: readonly SharedFields[] | null = null;
  #parts: readonly SharedFields[] | null = null;

  /** `result`: the encoded changes from a watch of the store. */
  constructor(store: EtcdStore, header: Header, result: Uint8Array) {
    this.#store = store;
    this.#header = header;
    this.#changes = decodeChanges(result);
  }

  get whole(): readonly SharedFields[] {
    return (this.#whole ??= this.#encode([this.#changes]));
  }

  get parts(): readonly SharedFields[] {
    return (this.#parts ??= this.#encode(partsOf(this.#changes)));
  }

  #encode(parts: readonly (readonly KeyChange[])[]): readonly SharedFields[] {
    return parts.map((part, position) => {
      const fragment = position < parts.length - 1;
      return new SharedFields(watchResponse, {
        header: this.#header,
        fragment,
        events: part.map((change) => this.#eventOf(change)),
      });
    });
  }

  #eventOf({ item, previous }: KeyChange): Event {
    const { keyValue } = this.#store;
    const before = previous === null ? {} : { prev_kv: keyValue(previous) };
    if (item.version > 0) return { kv: keyValue(item), ...before };
    return { type: 1, kv: { key: item.key, mod_revision: item.modRevision + 1 }, ...before };
  }
}

function partsOf(changes: readonly KeyChange[]): readonly (readonly KeyChange[])[] {
  const parts: KeyChange[][] = [[]];
  let bytes = 0;
  for (const change of changes) {
    const more = itemBytes(change.item) + (change.previous === null ? 0 : itemBytes(change.previous));
    if (bytes > 0 && bytes + more > FRAGMENT_BYTES) {
      parts.push([]);
      bytes = 0;
    }
    parts.at(-1)?.push(change);
    bytes += more;
  }
  return parts;
}
