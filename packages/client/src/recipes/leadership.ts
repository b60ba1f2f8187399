import { valueBytes, type Bytes } from '../keys/bytes.ts';
import type { ReleaseOptions } from '../keys/lease.ts';
import { Lock } from '../keys/lock.ts';
import { checkCallOptions, type CallOptions } from '../options.ts';

/** The result of winning an election. Like a lock, it lasts until the leader resigns or loses its key. */
export class Leadership implements AsyncDisposable {
  /** The leader's key in the store. */
  readonly key: string;
  /** The fencing token: higher than that of every earlier leader. */
  readonly token: number;
  /** Aborted when the leadership was lost, or may have been, without `resign`. */
  readonly signal: AbortSignal;
  readonly #lock: Lock;

  /** @internal */
  constructor(lock: Lock) {
    this.#lock = lock;
    this.key = lock.key;
    this.token = lock.token;
    this.signal = lock.signal;
  }

  /** A condition for transactions, which is true for as long as the leadership lasts. */
  get held(): Lock['held'] {
    return this.#lock.held;
  }

  /**
   * Changes the leader's value without changing its token. Rejects with `lease_not_found` if the caller is no longer
   * the leader.
   */
  async proclaim(value: Bytes, options: CallOptions = {}): Promise<void> {
    checkCallOptions('proclaim', options);
    await Lock.confirm(this.#lock, options, valueBytes(value));
  }

  /** Lets the next candidate lead. Safe to call twice, and does not reject if the cluster is unreachable. */
  async resign(options: ReleaseOptions = {}): Promise<void> {
    await this.#lock.release(options);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.resign();
  }
}
