import { decodeChanges, encodeWatch, type Changes, type WatchRequest } from '@seaworthy/client/wire';

import { HttpError } from '../http/http-error.ts';
import { only, query, type Execute } from './store-calls.ts';

/** So many may watch at a time, of all clients that do not use the native protocol. */
const MAX_WATCHERS = 5_000;
/** After so long without a change, whoever watches hears that there was none. */
const WAIT_MS = 15_000;

/** Counts who watches. */
export class WatchLimiter {
  readonly #most: number;
  #count = 0;

  constructor(most: number = MAX_WATCHERS) {
    this.#most = most;
  }

  /** Lets somebody in, and returns what is to be called at the end, once or more often. Throws {@link HttpError} if there is no room. */
  enter(): () => void {
    if (this.#count >= this.#most)
      throw new HttpError('busy', `too many watches are open on this server: ${this.#count}`);
    this.#count++;
    let isIn = true;
    return () => {
      if (isIn) this.#count--;
      isIn = false;
    };
  }
}

/** All changes from revision `since` through `through`. */
export interface FeedPage {
  readonly since: number;
  readonly through: number;
  readonly changes: Changes;
}

/** Changes of a range. It asks the store only when somebody asks it, so it keeps nothing for those who are slow. */
export class WatchFeed {
  readonly #execute: Execute;
  readonly #request: Pick<WatchRequest, 'range' | 'previous' | 'only'>;
  /** The first revision whose changes are still to come; undefined before {@link begin}: from now on. */
  #since: number | undefined;

  constructor(execute: Execute, request: Pick<WatchRequest, 'range' | 'previous' | 'only'>, since?: number) {
    this.#execute = execute;
    this.#request = request;
    this.#since = since;
  }

  /** Gives what there is already. Fails with an {@link HttpError} if the watch cannot begin there. */
  async begin(): Promise<FeedPage> {
    let { revision } = await query(this.#execute, only(), this.#since !== undefined);
    const since = (this.#since ??= revision + 1);
    // This node may be behind.
    if (since > revision + 1) ({ revision } = await query(this.#execute, only()));
    if (since > revision + 1)
      throw new HttpError(
        'future_revision',
        `revision ${since} is in the future; the store is at ${revision}`,
      );
    return await this.read(0);
  }

  /** Waits for changes, or until there were none for a while. Fails with an {@link HttpError} if the watch cannot go on. */
  async read(waitMs: number = WAIT_MS): Promise<FeedPage> {
    const since = this.#since ?? 0;
    const answer = await this.#execute({
      op: 'watch',
      body: encodeWatch({ ...this.#request, since, waitMs }),
    });
    this.#since = answer.revision + 1;
    return { since, through: answer.revision, changes: decodeChanges(answer.result ?? new Uint8Array(0)) };
  }
}
