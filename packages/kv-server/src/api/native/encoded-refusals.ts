import { encodeRefusal, type ErrorReply } from '@seaworthy/client/wire';

import { withoutLimit } from '../../machine/refused.ts';

/**
 * Caches the encoding of the last error reply, because under overload thousands of identical replies are sent in a row.
 */
export class EncodedRefusals {
  #last: ErrorReply | null = null;
  #bytes = new Uint8Array(0);

  encode(refusal: ErrorReply): Uint8Array {
    if (this.#last === null || !areAlike(this.#last, refusal)) {
      this.#bytes = new Uint8Array(encodeRefusal(withoutLimit(refusal)));
      this.#last = refusal;
    }
    return this.#bytes;
  }
}

function areAlike(a: ErrorReply, b: ErrorReply): boolean {
  return (Object.keys(b) as (keyof ErrorReply)[]).every((name) => a[name] === b[name]);
}
