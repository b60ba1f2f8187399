import { decodeChanges, encodeChange, type KeyChange } from '@seaworthy/client/wire';

import { itemBytes } from '../../machine/transactions/ranges.ts';
import { chargeToPage } from '../../service/watch/watch-page-cache.ts';
import { SharedFields } from '../grpc/message-type.ts';
import { watchResponse, type Event, type Header, type WatchResponse } from './messages.ts';
import type { EtcdStore } from './store.ts';

/** If a watch has the `fragment` option, responses larger than this are split. */
const FRAGMENT_BYTES = 1_048_576;
/** The memory of a response's objects, not counting its encoded bytes. */
const RESPONSE_BYTES = 768;

/**
 * Encodes changes once as watch responses, whole or in fragments, for all watchers that receive them. Each watcher
 * adds only its `watch_id`. The responses live as long as the cached page of changes, so their memory is charged to
 * that page.
 */
export class WatchResponses {
  readonly #store: EtcdStore;
  readonly #header: Header;
  readonly #result: Uint8Array;
  #whole: readonly SharedFields[] | null = null;
  #parts: readonly SharedFields[] | null = null;

  /** `result`: the encoded changes from a watch of the store. */
  constructor(store: EtcdStore, header: Header, result: Uint8Array) {
    this.#store = store;
    this.#header = header;
    this.#result = result;
  }

  get whole(): readonly SharedFields[] {
    return (this.#whole ??= this.#encode([this.#result]));
  }

  get parts(): readonly SharedFields[] {
    return (this.#parts ??= this.#encode(partsOf(this.#result)));
  }

  #encode(parts: readonly Uint8Array[]): readonly SharedFields[] {
    const charge = (bytes: number): void => chargeToPage(this.#result, bytes);
    charge(parts.length * RESPONSE_BYTES);
    return parts.map((part, position) => {
      const draft = (): WatchResponse => ({
        header: this.#header,
        fragment: position < parts.length - 1,
        events: decodeChanges(part).map((change) => this.#eventOf(change)),
      });
      return new SharedFields(watchResponse, draft, charge);
    });
  }

  #eventOf({ item, previous }: KeyChange): Event {
    const { keyValue } = this.#store;
    const before = previous === null ? {} : { prev_kv: keyValue(previous) };
    if (item.version > 0) return { kv: keyValue(item), ...before };
    return { type: 1, kv: { key: item.key, mod_revision: item.modRevision + 1 }, ...before };
  }
}

/** Splits encoded changes into one part for each fragment. */
function partsOf(result: Uint8Array): readonly Uint8Array[] {
  const parts: Uint8Array[] = [];
  let [start, end, bytes] = [0, 0, 0];
  for (const change of decodeChanges(result)) {
    const more = itemBytes(change.item) + (change.previous === null ? 0 : itemBytes(change.previous));
    if (bytes > 0 && bytes + more > FRAGMENT_BYTES) {
      parts.push(result.subarray(start, end));
      [start, bytes] = [end, 0];
    }
    end += encodeChange(change).length;
    bytes += more;
  }
  return [...parts, result.subarray(start)];
}
