import { scryptSync } from 'node:crypto';

import { LEAST_COST } from '../instant-scrypt.ts';

/** The password that the user root gets when the cluster first starts. */
export const ROOT_PASSWORD = 'the first password';

/** Invents the passwords of a run, and recognises their hashes in the log. */
export class Passwords {
  readonly #all = [ROOT_PASSWORD];
  readonly #byHash = new Map<string, string>();

  /** Returns a new password. No password is used twice, so setting a password always changes it. */
  invent(): string {
    const password = `password ${this.#all.length}`;
    this.#all.push(password);
    return password;
  }

  /** Returns the password whose scrypt hash is `hash`. If no known password matches, returns the hash itself. */
  reveal(hash: string): string {
    const [salt = '', key = ''] = hash.split('$').slice(-2);
    const fits = (password: string): boolean =>
      scryptSync(password, Buffer.from(salt, 'base64'), 32, LEAST_COST).toString('base64') === key;
    const password = this.#byHash.get(hash) ?? this.#all.findLast(fits) ?? hash;
    this.#byHash.set(hash, password);
    return password;
  }
}
