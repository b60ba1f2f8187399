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
      this.#bytes = new Uint8Array(encodeRefusal(withReleasedCode(withoutLimit(refusal))));
      this.#last = refusal;
    }
    return this.#bytes;
  }
}

/**
 * Replaces newer error codes with codes that release 0.1.0 knows. A client of that release mistakes an unknown code for
 * a broken connection, and retries until its timeout.
 */
function withReleasedCode(refusal: ErrorReply): ErrorReply & { readonly exactCode?: ErrorReply['code'] } {
  // The code must not be `permission_denied`, because clients then retry a put with `ttlMs` in another form.
  if (refusal.code === 'refused') return { ...refusal, code: 'invalid_request', exactCode: 'refused' };
  return refusal.code === 'store_corrupt' ? { ...refusal, code: 'permission_denied' } : refusal;
}

function areAlike(a: ErrorReply, b: ErrorReply): boolean {
  return (Object.keys(b) as (keyof ErrorReply)[]).every((name) => a[name] === b[name]);
}
