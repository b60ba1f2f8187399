import { signal } from '@preact/signals';

import type { Bytes } from './bytes.ts';
import { rangeOf } from './listing.ts';
import type { Reader } from './store.ts';

/**
 * The server has to walk through keys to count them, so recounts are spaced out to average at most this many keys per
 * millisecond.
 */
const KEYS_PER_MS = 10;
const MS_PER_REQUEST = 100;
const MAX_KEPT = 1_000;

interface Count {
  readonly keys: number | null;
  /** The revision of the store when counting began. */
  readonly revision: number;
  readonly at: number;
}

export interface KeyCount {
  readonly keys: number;
  /** Whether the count may be considerably out of date. */
  readonly isRough: boolean;
}

/** Caches the number of keys under each prefix. */
export class Counts {
  readonly #known = signal<ReadonlyMap<Bytes, Count>>(new Map());

  /** The number of keys under `prefix`, for a page that was read at `revision`. Null if the number is not known. */
  of(prefix: Bytes, revision: number): KeyCount | null {
    const known = this.#known.value.get(prefix);
    if (known === undefined || known.keys === null) return null;
    return { keys: known.keys, isRough: known.revision < revision && known.keys > KEYS_PER_MS * 1_000 };
  }

  /** Counts the keys under each prefix that has no count yet or is due for a recount, one prefix after the other. */
  async read(reader: Pick<Reader, 'count'>, prefixes: readonly Bytes[], revision: number): Promise<void> {
    const costOf = (prefix: Bytes): number => (this.#known.peek().get(prefix)?.keys ?? 0) / KEYS_PER_MS;
    const pauseMs = prefixes.reduce((sum, prefix) => sum + costOf(prefix) + MS_PER_REQUEST, 0);
    for (const prefix of prefixes) {
      const known = this.#known.peek().get(prefix);
      // Recount small prefixes sooner. That is cheap, and the user would notice if a small count differed from the
      // number of rows.
      const waitMs = costOf(prefix) < MS_PER_REQUEST ? (prefixes.length - 1) * MS_PER_REQUEST : pauseMs;
      if (known !== undefined && (known.revision === revision || Date.now() < known.at + waitMs)) continue;
      const count = { keys: await reader.count(rangeOf(prefix)), revision, at: Date.now() };
      const others = [...this.#known.peek()].filter(([name]) => name !== prefix).slice(-MAX_KEPT);
      this.#known.value = new Map([...others, [prefix, count]]);
    }
  }
}
