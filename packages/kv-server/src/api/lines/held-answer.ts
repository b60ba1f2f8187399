import { SHORT_ANSWER_BYTES, type OutputAccount } from '../../admission/output-account.ts';
import { storedBytesIn } from '../../service/read.ts';
import type { Execute } from '../shared/store-calls.ts';

/**
 * Counts the store's latest answer to a request or watch as unsent bytes, for as long as lines are being written from
 * that answer.
 */
export class HeldAnswer {
  readonly execute: Execute;
  /**
   * Whether the answer belongs to a watch. It must then be held longer, because the first changes of a watch are
   * written after the response to its request.
   */
  isOfWatch = false;
  readonly #output: OutputAccount | undefined;
  #bytes = 0;

  constructor(execute: Execute, output: OutputAccount | undefined) {
    this.#output = output;
    this.execute = async (operation, cursor) => {
      this.release();
      const answer = await execute(operation, cursor);
      const bytes = storedBytesIn(answer);
      if (bytes >= SHORT_ANSWER_BYTES) this.#hold(bytes);
      return answer;
    };
  }

  get isLong(): boolean {
    return this.#bytes > 0;
  }

  release(): void {
    if (this.isLong) this.#hold(0);
  }

  #hold(bytes: number): void {
    this.#output?.hold(bytes - this.#bytes);
    this.#bytes = bytes;
  }
}
