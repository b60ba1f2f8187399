import type { KeyItem } from '@seaworthy/client/wire';

import type { RecordPage } from './record-page.ts';

/**
 * A list of references to records, which take eight bytes each. The list keeps the records' pages in memory, so the
 * references stay valid however the store changes.
 */
export class RecordList {
  readonly #withValues: boolean;
  readonly #pages: RecordPage[] = [];
  readonly #positions = new Map<RecordPage, number>();
  /** Two words for each record: the position of its page in `#pages`, and the record's offset in that page. */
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
