// eslint-disable-next-line no-restricted-imports -- a digest is a pure function; only randomness must come from a port
import { scrypt, timingSafeEqual } from 'node:crypto';

import { FairQueue, type Requester } from '../../admission/fair-queue.ts';
import { fitsBcrypt, whyUnusable } from './bcrypt.ts';

/** scrypt parameters (RFC 7914) that make guessing expensive: 32 MiB and about 0.1 s per hash. */
const COST = { N: 32_768, r: 8, p: 3 } as const;
const KEY_BYTES = 32;
const MAX_WAITING = 64;
const THIS_PROGRAM: Requester = ['', ''];

/** Too many passwords are waiting to be hashed or verified. */
export class TooManyPasswords extends Error {}

/**
 * Hashes and verifies passwords. New hashes use scrypt, and hashes from etcd use bcrypt. Only one password is processed
 * at a time, so that password guessing cannot occupy the thread pool that disk I/O needs. Requesters are queued fairly,
 * so that guessing cannot keep other clients from logging in.
 */
export class Passwords {
  #isRunning = false;
  /** Each callback receives true when it may run, or false if it was dropped from the queue. */
  readonly #waiting = new FairQueue<(isAdmitted: boolean) => void>(MAX_WAITING);

  /** Hashes a password. `salt` must be 16 random bytes. */
  async hash(password: string, salt: Uint8Array, requester: Requester = THIS_PROGRAM): Promise<string> {
    const { N, r, p } = COST;
    const key = await this.#run(requester, () => derive(password, salt, COST));
    return ['scrypt', N, r, p, Buffer.from(salt).toString('base64'), key.toString('base64')].join('$');
  }

  async fits(password: string, hashed: string, requester: Requester = THIS_PROGRAM): Promise<boolean> {
    if (whyUnusable(hashed) === null) return await this.#run(requester, () => fitsBcrypt(password, hashed));
    const [kind, N, r, p, salt, key] = hashed.split('$');
    if (kind !== 'scrypt' || salt === undefined || key === undefined) return false;
    const cost = { N: Number(N), r: Number(r), p: Number(p) };
    const derived = await this.#run(requester, () => derive(password, Buffer.from(salt, 'base64'), cost));
    const expected = Buffer.from(key, 'base64');
    return derived.length === expected.length && timingSafeEqual(derived, expected);
  }

  async #run<Result>(requester: Requester, work: () => Promise<Result>): Promise<Result> {
    if (this.#isRunning) {
      const isAdmitted = await new Promise<boolean>((resolve) =>
        this.#waiting.add(requester, resolve)?.(false),
      );
      if (!isAdmitted) throw new TooManyPasswords('too many passwords are being checked');
    }
    this.#isRunning = true;
    try {
      return await work();
    } finally {
      const next = this.#waiting.take();
      if (next === undefined) this.#isRunning = false;
      else next(true);
    }
  }
}

function derive(
  password: string,
  salt: Uint8Array,
  cost: { N: number; r: number; p: number },
): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const maxmem = 256 * cost.N * cost.r;
    scrypt(password.normalize('NFC'), salt, KEY_BYTES, { ...cost, maxmem }, (error, key) =>
      error === null ? resolve(key) : reject(error),
    );
  });
}
