import { encodeRefusal, type Refusal } from '@seaworthy/client/wire';

/** Encodes refusals, of which thousands alike may follow one another. */
export class EncodedRefusals {
  #last: Refusal | null = null;
  #bytes = new Uint8Array(0);

  encode(refusal: Refusal): Uint8Array {
    if (this.#last === null || !areAlike(this.#last, refusal)) {
      this.#bytes = new Uint8Array(encodeRefusal(refusal));
      this.#last = refusal;
    }
    return this.#bytes;
  }
}

function areAlike(a: Refusal, b: Refusal): boolean {
  return (Object.keys(b) as (keyof Refusal)[]).every((name) => a[name] === b[name]);
}
