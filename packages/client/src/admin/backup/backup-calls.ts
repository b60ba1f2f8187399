import type { BackupHeader } from '../../backup/backup-types.ts';
import { isSeaworthyError, SeaworthyError } from '../../errors.ts';
import type { JsonCallOptions, JsonApi, JsonCall } from '../http/json-api.ts';
import type { JsonFields } from '../http/json-fields.ts';
import type { StickyConnection } from '../http/sticky-connection.ts';

type Source = NonNullable<BackupHeader['source']>;

/** How long a server may take for one chunk, retries included. */
const PIECE_MS = 30_000;
/** How long a server may take to begin a backup before the client tries another one. */
const BEGIN_MS = 5_000;
const FORBIDDEN = 403;
const NOT_FOUND = 404;
const MISDIRECTED = 421;
/**
 * The chance that a balancer that picks among seven servers at random misses the right one this
 * often is below 10^-12.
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
    // A deposed leader of an earlier release returns its own state without checking its leadership;
    // a revision below the current one reveals that.
    const least = serializable ? Infinity : await this.#currentRevision(options);
    const path = serializable ? 'backups?consistency=serializable' : 'backups';
    const { endpoint, answer } = await this.#api.request(
      { method: 'POST', path, isIdempotent: true },
      options,
    );
    const revision = answer.whole('revision');
    // Earlier releases name the cluster in their status only.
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
      // A separate probe detects a dead server quickly, since the chunk itself may take long on a slow link.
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

  /** Frees the server's memory. */
  async end(source: Source): Promise<void> {
    await this.#requestFromHolder(
      source,
      { method: 'DELETE', path: `backups/${source.id}`, isIdempotent: true },
      PIECE_MS / 10,
    );
  }

  /**
   * Uses a linearizable read. Infinity for a user without read permission, so that the backup
   * request itself fails and names the missing permission.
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
   * Sends the request on the open connection, then on new ones until one reaches the server that
   * holds the backup.
   */
  async #requestFromHolder({ endpoint }: Source, call: JsonCall, timeoutMs: number): Promise<JsonFields> {
    const options = { ...this.#options, timeoutMs, attemptMs: timeoutMs, connection: this.#connection };
    const expected = [NOT_FOUND, MISDIRECTED];
    for (let misses = 1; misses <= MAX_MISSES; misses++) {
      const { status, answer } = await this.#api.request({ ...call, expected }, options, [endpoint]);
      if (!expected.includes(status)) return answer;
      // Servers of an earlier release also answer 404 for another server's backup, and name no
      // holder.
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
