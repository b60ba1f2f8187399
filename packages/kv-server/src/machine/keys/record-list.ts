import type { KeyItem } from '@seaworthy/client/wire';

import type { RecordPage } from './record-page.ts';

/**
 * References to records, of eight bytes each. They keep their pages in memory, so they stay valid however the store
 * changes.
 */
export class RecordList {
  readonly #withValues: boolean;
  readonly #pages: RecordPage[] = [];
  readonly #positions = new Map<RecordPage, number>();
  /** For each record, the position of its page and its offset. */
  #words = new Uint32Array(1_024);
  length = 0;
  /** The bytes of the keys and values. */
  bytes = 0;

  constructor(withValues: boolean) {
    this.#withValues = withValues;
  }

  add(page: RecordPage, offset: number): void {
    let position = this.#positions.get(page);
    if (position === undefined) this.#positions.set(page, (position = this.#pages.push(page.lend()) - 1));
    const at = 2 * this.length++;
    if (at === this.#words.length) {
      const larger = new Uint32Array(2 * at);
      larger.set(this.#words);
      this.#words = larger;
    }
    this.#words[at] = position;
    this.#words[at + 1] = offset;
    this.bytes += this.#withValues ? page.contentBytesAt(offset) : page.keyLengthAt(offset);
  }

  at(index: number): KeyItem {
    const page = this.#pages[this.#words[2 * index] as number] as RecordPage;
    return page.itemAt(this.#words[2 * index + 1] as number, this.#withValues);
  }
}
