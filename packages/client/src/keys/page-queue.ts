import type { Answer } from '../wire/index.ts';

/** Beyond so many bytes, no more pages are taken. */
const MAX_BYTES = 4_194_304;

/** Pages of changes that came and were not read yet. */
export class PageQueue {
  #pages: Answer[] = [];
  #bytes = 0;
  /** Why there will be no more; undefined as long as there may be. */
  #end: { readonly error: Error | undefined } | undefined;
  #wake: () => void = () => undefined;

  /** Says whether there is room for another one. */
  add(page: Answer): boolean {
    // The bytes are a view of a frame, which others may be in.
    const result = page.result?.slice() ?? new Uint8Array(0);
    this.#pages.push({ ...page, result });
    this.#bytes += result.length;
    this.#wake();
    return this.#bytes < MAX_BYTES;
  }

  /** There will be no more pages; `error` says why, if that is a failure. */
  end(error?: Error): void {
    this.#end ??= { error };
    this.#wake();
  }

  /** The next page; null at the end. Rejects if that is a failure. */
  async next(): Promise<Answer | null> {
    for (;;) {
      const page = this.#pages.shift();
      if (page !== undefined) {
        this.#bytes -= page.result?.length ?? 0;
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
