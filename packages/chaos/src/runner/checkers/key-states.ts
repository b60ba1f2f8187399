import { deserialize, serialize } from 'node:v8';
import { deflateRawSync, inflateRawSync } from 'node:zlib';

const UNPACKED_KEYS = 256;

/**
 * The state of each key. A retired key is needed again only for its final read, so all but the most recently used
 * states are held compressed. A state is plain data, and a reference to it is good only until the next `get`.
 */
export class KeyStates<State> {
  readonly #create: () => State;
  readonly #unpacked = new Map<string, State>();
  readonly #packed = new Map<string, string>();

  constructor(create: () => State) {
    this.#create = create;
  }

  get(key: string): State {
    const state = this.#unpacked.get(key) ?? this.#unpack(key) ?? this.#create();
    this.#unpacked.delete(key);
    this.#unpacked.set(key, state);
    if (this.#unpacked.size > UNPACKED_KEYS) this.#packOldest();
    return state;
  }

  keys(): string[] {
    return [...this.#packed.keys(), ...this.#unpacked.keys()];
  }

  #unpack(key: string): State | undefined {
    const packed = this.#packed.get(key);
    if (packed === undefined) return undefined;
    this.#packed.delete(key);
    return deserialize(inflateRawSync(Buffer.from(packed, 'latin1'))) as State;
  }

  #packOldest(): void {
    for (const [key, state] of this.#unpacked) {
      this.#unpacked.delete(key);
      // Stored as a string, because a small Buffer would keep alive the whole pooled allocation that it is a slice of.
      this.#packed.set(key, deflateRawSync(serialize(state)).toString('latin1'));
      return;
    }
  }
}
