// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; it is chance that nodes get from a port
import { scrypt, timingSafeEqual } from 'node:crypto';

import { FairQueue, type Requester } from '../../admission/fair-queue.ts';

/** What makes guessing dear: 32 MiB and about a tenth of a second each (RFC 7914). */
const COST = { N: 32_768, r: 8, p: 3 } as const;
const KEY_BYTES = 32;
const MAX_WAITING = 64;
const THIS_PROGRAM: Requester = ['', ''];

/** Too many passwords wait to be looked at. */
export class TooManyPasswords extends Error {}

/**
 * Makes and checks what is stored in the place of passwords: one at a time, so that guessing does not keep the threads from the disk,
 * and for the parties in turn, so that it does not keep others from logging in.
 */
export class Passwords {
  #isRunning = false;
  /** Each is called with whether it has its turn, or must go. */
  readonly #waiting = new FairQueue<(isAdmitted: boolean) => void>(MAX_WAITING);

  /** `salt`: 16 bytes of chance. */
  async hash(password: string, salt: Uint8Array, requester: Requester = THIS_PROGRAM): Promise<string> {
    const { N, r, p } = COST;
    const key = await this.#derive(password, salt, COST, requester);
    return ['scrypt', N, r, p, Buffer.from(salt).toString('base64'), key.toString('base64')].join('$');
  }

  async fits(password: string, hashed: string, requester: Requester = THIS_PROGRAM): Promise<boolean> {
    const [kind, N, r, p, salt, key] = hashed.split('$');
    if (kind !== 'scrypt' || salt === undefined || key === undefined) return false;
    const cost = { N: Number(N), r: Number(r), p: Number(p) };
    const derived = await this.#derive(password, Buffer.from(salt, 'base64'), cost, requester);
    const expected = Buffer.from(key, 'base64');
    return derived.length === expected.length && timingSafeEqual(derived, expected);
  }

  async #derive(
    password: string,
    salt: Uint8Array,
    cost: { N: number; r: number; p: number },
    requester: Requester,
  ): Promise<Buffer> {
    if (this.#isRunning) {
      const isAdmitted = await new Promise<boolean>((resolve) =>
        this.#waiting.add(requester, resolve)?.(false),
      );
      if (!isAdmitted) throw new TooManyPasswords('too many passwords are being checked');
    }
    this.#isRunning = true;
    try {
      return await new Promise<Buffer>((resolve, reject) => {
        const maxmem = 256 * cost.N * cost.r;
        scrypt(password.normalize('NFC'), salt, KEY_BYTES, { ...cost, maxmem }, (error, key) =>
          error === null ? resolve(key) : reject(error),
        );
      });
    } finally {
      const next = this.#waiting.take();
      if (next === undefined) this.#isRunning = false;
      else next(true);
    }
  }
}
