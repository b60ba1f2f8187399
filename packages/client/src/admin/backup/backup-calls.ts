import type { BackupHeader } from '../../backup/backup-types.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { JsonCallOptions, JsonApi, JsonCall } from '../http/json-api.ts';
import type { JsonFields } from '../http/json-fields.ts';
import type { StickyConnection } from '../http/sticky-connection.ts';

type Source = NonNullable<BackupHeader['source']>;

/** The time limit for fetching one chunk from a server, including retries. */
const PIECE_MS = 30_000;
/** How long a server may take to begin a backup before the client tries another one. */
const BEGIN_MS = 5_000;
const FORBIDDEN = 403;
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

  constructor(api: JsonApi, connection: StickyConnection, signal: AbortSignal | undefined) {
    this.#api = api;
    this.#connection = connection;
    this.#options = { signal, timeoutMs: PIECE_MS };
  }

  /** Makes a server capture its state. */
  async begin(serializable: boolean): Promise<Omit<BackupHeader, 'salt'>> {
    const options = { ...this.#options, attemptMs: BEGIN_MS, connection: this.#connection };
    // In earlier releases, a deposed leader returns its own state without checking that it still leads. Such a backup
    // can be recognized by a revision that is below the current revision.
    const least = serializable ? Infinity : await this.#currentRevision(options);
    const path = serializable ? 'backups?consistency=serializable' : 'backups';
    const { endpoint, answer } = await this.#api.request(
      { method: 'POST', path, isIdempotent: true },
      options,
    );
    const revision = answer.whole('revision');
    // Earlier releases report the cluster's name only in their status.
    const named = answer.has('cluster')
      ? answer
      : (await this.#api.request({ method: 'GET', path: 'status' }, options)).answer;
    return {
      cluster: named.text('cluster'),
      createdAt: Date.now(),
      revision,
      keys: answer.whole('keys'),
      release: answer.text('release'),
      possiblyStale: revision < least,
      source: { endpoint, id: answer.text('id') },
    };
  }

  /** Reads the chunk with this number; null past the end. */
  async read(source: Source, number: number): Promise<Buffer | null> {
    const answer = await this.#requestFromHolder(
      source,
      { method: 'GET', path: `backups/${source.id}/${number}` },
      PIECE_MS,
    );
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

  /** Ends the backup, which frees the memory that it uses on the server. */
  async end(source: Source): Promise<void> {
    await this.#requestFromHolder(
      source,
      { method: 'DELETE', path: `backups/${source.id}`, isIdempotent: true },
      PIECE_MS / 10,
    );
  }

  /**
   * Gets the current revision with a linearizable read. Returns Infinity if the user lacks read permission, so that the
   * error comes from the backup request itself and names the missing permission.
   */
  async #currentRevision(options: JsonCallOptions): Promise<number> {
    const call = {
      method: 'GET',
      path: 'kv?prefix=%00&limit=1&keysOnly=true',
      expected: [FORBIDDEN],
    } as const;
    const { status, answer } = await this.#api.request(call, options);
    return status === FORBIDDEN ? Infinity : answer.whole('revision');
  }

  /**
   * Sends the request on the open connection. If that reaches the wrong server, retries on new connections until one
   * reaches the server that holds the backup.
   */
  async #requestFromHolder({ endpoint }: Source, call: JsonCall, timeoutMs: number): Promise<JsonFields> {
    const options = { ...this.#options, timeoutMs, attemptMs: timeoutMs, connection: this.#connection };
    const expected = [NOT_FOUND, MISDIRECTED];
    for (let misses = 1; misses <= MAX_MISSES; misses++) {
      const { status, answer } = await this.#api.request({ ...call, expected }, options, [endpoint]);
      if (!expected.includes(status)) return answer;
      // A response that names the holder is final. Without that field the 404 may come from a server of an earlier
      // release, which also answers 404 for another server's backup.
      if (answer.has('holder')) break;
      this.#connection.close();
      if (misses % MISSES_PER_PAUSE === 0) await this.#api.pause(options);
    }
    throw new SeaworthyError(
      'unavailable',
      `${endpoint}: the server that began the backup has stopped or abandoned it; take the backup again`,
    );
  }
}
