import { hash } from 'node:crypto';

import { afterExpiry, type Outline } from '@seaworthy/client/backup';
import type { KeyItem } from '@seaworthy/client/wire';

import { keyToString } from '../../machine/bytes.ts';
import type { KeyValueStore } from '../../machine/keys/key-value-store.ts';
import { Replay } from './replay.ts';
import { whyEnded } from './state-at.ts';

export type KeyFilter = (key: Uint8Array) => boolean;

/** A change of a key. Its bytes are views, which the next change may overwrite. */
export interface Change {
  readonly key: Uint8Array;
  /** Null for a deletion. */
  readonly value: Uint8Array | null;
  /** Null for a deletion that only a base shows. */
  readonly revision: number | null;
  /** The change was made in a second from `from` to `to`. `from` is null if only a base shows the change. */
  readonly from: number | null;
  readonly to: number;
  /** `nobody` if access control was off, or if the server made the change itself. */
  readonly by: { readonly user: string } | 'nobody' | 'expiry' | 'unknown';
}

export interface ChangeListener {
  onChange(change: Change): void;
  /** The changes from here to the next base are unknown. */
  onBreak(why: string, isDamage: boolean): void;
  /** Called between segments. The replay waits for the result. */
  flush(): Promise<void>;
}

/** Replays lines of an archive from their oldest base, and reports the changes of some keys. */
export class ChangeFinder {
  readonly #filter: KeyFilter;
  readonly #listener: ChangeListener;
  /** A digest of each existing key, so that a base after a gap, or in the next line, shows only what differs. */
  readonly #known = new Map<string, string>();

  constructor(filter: KeyFilter, listener: ChangeListener) {
    this.#filter = filter;
    this.#listener = listener;
  }

  /** `reached` is the index up to which the changes were reported already. */
  async follow(outline: Outline, reached = -1): Promise<void> {
    for (const base of outline.bases) {
      if (base.index <= reached) continue;
      const replay = await Replay.load(outline, base);
      if (!('damage' in replay)) this.#compare(replay.machine.store, base.second);
      const end = 'damage' in replay ? replay : await this.#run(replay);
      await this.#listener.flush();
      if (!('damage' in replay)) reached = replay.index;
      if (end === 'end' || end === 'stopped') continue;
      const where = 'damage' in replay ? '' : `after revision ${replay.machine.revision}, `;
      const newer = end === 'gap' ? null : await afterExpiry(outline);
      if (newer !== null && (newer.bases[0]?.index ?? 0) > Math.max(reached, base.index)) {
        this.#listener.onBreak(
          `${where}the oldest part of the archive expired while it was being read`,
          false,
        );
        return await this.follow(newer, reached);
      }
      this.#listener.onBreak(where + whyEnded(end), end !== 'gap');
    }
  }

  #compare(store: KeyValueStore, second: number): void {
    const seen = { from: null, to: second, by: 'unknown' } as const;
    const gone = new Set(this.#known.keys());
    const items = itemsIn(store, this.#filter).sort((one, other) => one.modRevision - other.modRevision);
    for (const { key, value, modRevision: revision } of items) {
      gone.delete(keyToString(key));
      if (this.#known.get(keyToString(key)) !== digestOf(revision, value))
        this.#report({ key, value, revision, ...seen });
    }
    for (const name of gone)
      this.#report({ key: Buffer.from(name, 'latin1'), value: null, revision: null, ...seen });
  }

  #run(replay: Replay): ReturnType<Replay['run']> {
    const { machine } = replay;
    const { store } = machine;
    const { journal } = store;
    let [position, from, to] = [journal.end, 0, 0];
    machine.onStep = (cause) => {
      for (; position < journal.end; position++) {
        const location = journal.locationAt(position);
        const key = store.keyAt(location);
        if (!this.#filter(key)) continue;
        const value = journal.isDeletionAt(position) ? null : store.itemAt(location).value;
        const by = cause === 'expiry' ? cause : cause === null ? 'nobody' : { user: cause.user };
        this.#report({ key, value, revision: journal.revisionAt(position), from, to, by });
      }
    };
    return replay.run({
      beforeEntry: (entry) => {
        ({ from, to } = entry);
        return false;
      },
      afterSegment: () => this.#listener.flush().then(() => false),
    });
  }

  #report(change: Change): void {
    const { key, value, revision } = change;
    if (value === null || revision === null) this.#known.delete(keyToString(key));
    else this.#known.set(keyToString(key), digestOf(revision, value));
    this.#listener.onChange(change);
  }
}

/** The existing keys that pass the filter, in their order. */
export function itemsIn(store: KeyValueStore, filter: KeyFilter): KeyItem[] {
  const items: KeyItem[] = [];
  for (const number of store.keys.numbers()) {
    const location = store.keys.locationOf(number);
    const item = filter(store.keyAt(location)) ? store.itemAt(location) : null;
    // A tombstone has version 0.
    if (item !== null && item.version > 0) items.push(item);
  }
  return items.sort((one, other) => Buffer.compare(one.key, other.key));
}

/** Two clusters may have different values at the same revision. */
function digestOf(revision: number, value: Uint8Array): string {
  return `${revision} ${hash('sha256', value, 'base64')}`;
}
