import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

export const LEAST_COST = { N: 2, r: 1, p: 1 } as const;

/**
 * Replaces `scrypt` with a cheap version that runs on this thread. Node's own version runs on another thread, outside
 * of virtual time. Returns a function that undoes the replacement.
 *
 * Call both functions only while no other built-in module is patched, because they update the named exports of all
 * built-in modules.
 */
export function installInstantScrypt(): () => void {
  const before = crypto.scrypt;
  const use = (scrypt: typeof before): void => {
    crypto.scrypt = scrypt;
    syncBuiltinESMExports();
  };
  use(((
    password: string,
    salt: Uint8Array,
    bytes: number,
    _cost: object,
    done: (error: null, key: Buffer) => void,
  ) => done(null, crypto.scryptSync(password, salt, bytes, LEAST_COST))) as typeof before);
  return () => use(before);
}
