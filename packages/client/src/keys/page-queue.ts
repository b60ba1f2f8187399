import type { Answer } from '../wire/index.ts';

/** The queue is full at this many bytes. */
const MAX_BYTES = 4_194_304;
/** The objects of a page and of its buffer, which take far more memory than a small change. */
const PAGE_BYTES = 384;

/** A bounded queue of watch pages that the reader has not consumed yet. */
export class PageQueue {
  #pages: Answer[] = [];
  #bytes = 0;
  /** Set once no more pages will come. */
  #end: { readonly error: Error | undefined } | undefined;
  #wake: () => void = () => undefined;

  /** Adds a page; returns false if the queue is now full. */
  add(page: Answer): boolean {
    // Copied, because the bytes are a view of a frame that holds other replies too.
    const result = page.result?.slice() ?? new Uint8Array(0);
    this.#pages.push({ ...page, result });
    this.#bytes += PAGE_BYTES + result.length;
    this.#wake();
    return this.#bytes < MAX_BYTES;
  }

  /** Ends the queue; with `error`, the reader gets that error after the remaining pages. */
  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake();
  }

  /** The next page; null at the end. Rejects if that is a failure. */
  async next(): Promise<Answer | null> {
    for (;;) {
      const page = this.#pages.shift();
      if (page !== undefined) {
        this.#bytes -= PAGE_BYTES + (page.result?.length ?? 0);
        return page;
      }
      if (this.#end !== undefined) {
        if (this.#end.error !== undefined) throw this.#end.error;
        return null;
      }
      await new Promise<void>((resolve) => (this.#wake = resolve));
    }
  }
}
