import { type Changes, decodeChanges, encodeWatch, type WatchRequest } from '@seaworthy/client/wire';

import type { WatchLimiter } from '../../admission/watch-limiter.ts';
import { ApiError } from './api-error.ts';
import { only, query, type Execute } from './store-calls.ts';

/** After so long without a change, whoever watches hears that there was none. */
const WAIT_MS = 15_000;

/** Counts a watch, and returns what ends it. Throws {@link ApiError} at the limit. */
export function admitWatch(limiter: WatchLimiter): () => void {
  const leave = limiter.enter();
  if (leave === null)
    throw new ApiError('busy', `too many watches are open on this server: ${limiter.count}`);
  return leave;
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

  /** Gives what there is already. Fails with an {@link ApiError} if the watch cannot begin there. */
  async begin(): Promise<FeedPage> {
    let { revision } = await query(this.#execute, only(), this.#since !== undefined);
    const since = (this.#since ??= revision + 1);
    // This node may be behind.
    if (since > revision + 1) ({ revision } = await query(this.#execute, only()));
    if (since > revision + 1)
      throw new ApiError(
        'future_revision',
        `revision ${since} is in the future; the store is at ${revision}`,
      );
    return await this.read(0);
  }

  /** Waits for changes, or until there were none for a while. Fails with an {@link ApiError} if the watch cannot go on. */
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
