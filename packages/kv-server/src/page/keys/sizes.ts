import { endOf, type Bytes } from './bytes.ts';
import type { Row } from './listing.ts';
import type { Item, Reader } from './store.ts';

const BURST_BYTES = 2_097_152;
const BYTES_PER_MS = 256;

/**
 * The sizes of the values on a page. The API has no way to report a size without sending the value. Each version is
 * therefore read only once, and a token bucket limits the rate of these reads.
 */
export class Sizes {
  #known = new Map<Bytes, { readonly modRevision: number; readonly size: number }>();
  #budget = BURST_BYTES;
  #filledAt = 0;

  /** The size of this version or of a later one; null if it was not read yet. */
  of({ key, modRevision }: Item): number | null {
    const known = this.#known.get(key);
    return known !== undefined && known.modRevision >= modRevision ? known.size : null;
  }

  /** Reads missing sizes as far as the budget allows. */
  async read(reader: Pick<Reader, 'range'>, rows: readonly Row[], now: number): Promise<void> {
    this.#budget = Math.min(BURST_BYTES, this.#budget + (now - this.#filledAt) * BYTES_PER_MS);
    this.#filledAt = now;
    this.#known = new Map([...this.#known].filter(([key]) => rows.some(({ name }) => name === key)));
    const isMissing = (row: Row | undefined): boolean =>
      row !== undefined && row.item !== null && this.of(row.item) === null;
    for (const [at, first] of rows.entries()) {
      if (this.#budget <= 0) return;
      if (!isMissing(first)) continue;
      let end = at + 1;
      while (isMissing(rows[end])) end++;
      const range = { from: first.name, to: endOf((rows[end - 1] as Row).name) };
      for (const { key, modRevision, value } of (await reader.range(range, { limit: end - at })).items) {
        this.#known.set(key, { modRevision, size: value.length });
        this.#budget -= value.length;
      }
    }
  }
}
