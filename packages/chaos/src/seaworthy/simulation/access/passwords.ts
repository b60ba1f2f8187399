import { scryptSync } from 'node:crypto';

import { LEAST_COST } from '../instant-scrypt.ts';

/** The password that the first start gives the user root. */
export const ROOT_PASSWORD = 'the first password';

/** Invents the passwords of a run, and recognises their hashes in the log. */
export class Passwords {
  readonly #all = [ROOT_PASSWORD];
  readonly #byHash = new Map<string, string>();

  /** No password is used twice, so a password that is set always replaces another. */
  invent(): string {
    const password = `password ${this.#all.length}`;
    this.#all.push(password);
    return password;
  }

  /** The password of which `hash` is the scrypt hash. A hash of no known password stands for itself. */
  reveal(hash: string): string {
    const [salt = '', key = ''] = hash.split('$').slice(-2);
    const fits = (password: string): boolean =>
      scryptSync(password, Buffer.from(salt, 'base64'), 32, LEAST_COST).toString('base64') === key;
    const password = this.#byHash.get(hash) ?? this.#all.findLast(fits) ?? hash;
    this.#byHash.set(hash, password);
    return password;
  }
}
