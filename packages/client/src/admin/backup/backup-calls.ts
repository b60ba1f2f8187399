import type { BackupHeader } from '../../backup/backup-types.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import { tooOld } from '../http/error-response.ts';
import type { JsonCallOptions, JsonApi, JsonCall, JsonResponse } from '../http/json-api.ts';
import type { StickyConnection } from '../http/sticky-connection.ts';

export type Source = NonNullable<BackupHeader['source']>;

/** The header of a backup that a server has just begun. */
export type Begun = Omit<BackupHeader, 'salt'> & { readonly source: Source };

/** The time limit for fetching one chunk from a server, including retries. */
const PIECE_MS = 30_000;
/** How long a server may take to begin a backup before the client tries another one. */
const BEGIN_MS = 5_000;
const MAX_PIECE_BYTES = 1_048_576;
const NOT_FOUND = 404;
const MISDIRECTED = 421;
/**
 * How often a request may reach the wrong server. If a load balancer picks among seven servers at random, the chance of
 * missing the right one this many times is below 10^-12.
 */
const MAX_MISSES = 200;
const MISSES_PER_PAUSE = 20;

/**
 * The HTTP requests of one backup. Only the server that began the backup holds its chunks, but an
 * endpoint may be a balancer in front of several servers.
 */
export class BackupCalls {
  readonly #api: JsonApi;
  readonly #connection: StickyConnection;
  readonly #options: JsonCallOptions;
  readonly #wallNow: () => number;

  constructor(
    api: JsonApi,
    connection: StickyConnection,
    signal: AbortSignal | undefined,
    wallNow: () => number = Date.now,
  ) {
    this.#wallNow = wallNow;
    this.#api = api;
    this.#connection = connection;
    this.#options = { signal, timeoutMs: PIECE_MS };
  }

  /** Makes a server capture its state. */
  async begin(serializable: boolean): Promise<Begun> {
    const options = { ...this.#options, attemptMs: BEGIN_MS, connection: this.#connection };
    const path = serializable ? 'backups?consistency=serializable' : 'backups';
    const { endpoint, answer } = await this.#api.request(
      { method: 'POST', path, isIdempotent: true },
      options,
    );
    // A server that does not name its cluster does not check that it still leads either, so its backup may be stale.
    if (!answer.has('cluster')) throw tooOld(endpoint, 'backups that are known to be current');
    const identity = answer.has('identity') ? answer.text('identity') : await this.#askIdentity(endpoint);
    return {
      cluster: answer.text('cluster'),
      ...(identity === null ? {} : { identity }),
      createdAt: this.#wallNow(),
      revision: answer.whole('revision'),
      keys: answer.whole('keys'),
      release: answer.text('release'),
      possiblyStale: serializable,
      source: {
        endpoint,
        id: answer.text('id'),
        ...(answer.has('index') ? { index: answer.whole('index') } : {}),
      },
    };
  }

  /**
   * Reads the identity from the list of members, for a server that has not yet been upgraded to report it with a backup.
   * That list needs a leader, and a backup must not fail for lack of it, so the result may be null.
   */
  async #askIdentity(endpoint: string): Promise<string | null> {
    const options = { ...this.#options, timeoutMs: BEGIN_MS, connection: this.#connection };
    try {
      const { answer } = await this.#api.request({ method: 'GET', path: 'members' }, options, [endpoint]);
      return answer.text('identity');
    } catch (error) {
      if (!isSeaworthyError(error) || this.#options.signal?.aborted === true) throw error;
      return null;
    }
  }

  /** Reads the chunk with this number; null past the end. */
  async read(source: Source, number: number): Promise<Uint8Array | null> {
    const { answer, raw } = await this.#requestFromHolder(
      source,
      { method: 'GET', path: `backups/${source.id}/${number}`, maxRawBytes: MAX_PIECE_BYTES },
      this.#options,
    );
    if (raw !== undefined) return raw.length === 0 ? null : raw;
    // A server that has not been upgraded yet answers with JSON.
    return answer.flag('isLast') ? null : Buffer.from(answer.text('data'), 'base64');
  }

  /** Whether an interrupted backup can resume at the chunk with this number. */
  async isOpen(source: Source, number: number): Promise<boolean> {
    // The partial file may come from another cluster.
    if (!this.#api.knows(source.endpoint)) return false;
    try {
      // Probe the server with a short timeout first, to detect a dead server quickly. The chunk itself needs a long
      // timeout, because the link may be slow.
      const probe = {
        ...this.#options,
        timeoutMs: PIECE_MS / 10,
        attemptMs: PIECE_MS / 10,
        connection: this.#connection,
      };
      await this.#api.request({ method: 'GET', path: 'status' }, probe, [source.endpoint]);
      await this.read(source, number);
      return true;
    } catch (error) {
      if (!isSeaworthyError(error) || this.#options.signal?.aborted === true) throw error;
      return false;
    }
  }

  /**
   * Ends the backup, which frees the memory that it uses on the server. A failure is ignored, because the server also
   * drops the backup after a timeout. It works after an abort too.
   */
  async end(source: Source): Promise<void> {
    if (!this.#api.knows(source.endpoint)) return;
    const call = { method: 'DELETE', path: `backups/${source.id}`, isIdempotent: true } as const;
    await this.#requestFromHolder(source, call, { timeoutMs: PIECE_MS / 10 }).catch(() => undefined);
  }

  /**
   * Sends the request on the open connection. If that reaches the wrong server, retries on new connections until one
   * reaches the server that holds the backup.
   */
  async #requestFromHolder(
    { endpoint }: Source,
    call: JsonCall,
    limits: JsonCallOptions,
  ): Promise<JsonResponse> {
    const options = { ...limits, attemptMs: limits.timeoutMs ?? PIECE_MS, connection: this.#connection };
    const expected = [NOT_FOUND, MISDIRECTED];
    for (let misses = 1; misses <= MAX_MISSES; misses++) {
      const response = await this.#api.request({ ...call, expected }, options, [endpoint]);
      if (!expected.includes(response.status)) return response;
      if (response.status === NOT_FOUND) break;
      this.#connection.close();
      if (misses % MISSES_PER_PAUSE === 0) await this.#api.pause(options);
    }
    throw new SeaworthyError(
      'unavailable',
      `${endpoint}: the server that began the backup has stopped or abandoned it; take the backup again`,
    );
  }
}
