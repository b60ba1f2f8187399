import crypto from 'node:crypto';
import { syncBuiltinESMExports } from 'node:module';

export const LEAST_COST = { N: 2, r: 1, p: 1 } as const;

/**
 * Makes `scrypt` cheap and keeps it on this thread; Node's own runs on another one, outside of virtual time. Returns the function that
 * undoes it. Call both while no other built-in module is patched, since the named exports of all of them are updated.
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
