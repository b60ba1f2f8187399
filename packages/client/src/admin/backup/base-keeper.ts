import { isDeepStrictEqual } from 'node:util';

import type { Archive } from '../../backup/archive/archive.ts';
import type { Base, Line } from '../../backup/archive/line.ts';
import type { SegmentHeader } from '../../backup/archive/segment.ts';
import { SeaworthyError } from '../../errors.ts';
import type { JsonApi } from '../http/json-api.ts';
import { withConnection } from '../http/sticky-connection.ts';
import { BackupCalls, type Begun } from './backup-calls.ts';
import { LogCalls } from './log-calls.ts';
import { uploadBackup } from './upload-backup.ts';

/** A small store would otherwise get a new base every few entries. */
const MIN_LOG_BYTES = 16 * 1_048_576;
/** Under full load, the log outweighs a base within seconds, and bases would double the cost of an archive. */
const MIN_SECONDS = 60;
/** How often an archiver makes sure that the objects on which it relies have not been deleted. */
const CHECK_SECONDS = 60;
/** How often it also reads them, as it does at its start. */
const READ_SECONDS = 86_400;

export interface BaseKeeperOptions {
  readonly api: () => JsonApi;
  readonly archive: Archive;
  readonly retainMs: number;
  readonly wallNow: () => number;
  readonly signal: AbortSignal;
  readonly onDamage: (damage: string) => void;
}

/** Takes the bases of one line when they are due. */
export class BaseKeeper {
  readonly #line: Line;
  readonly #options: BaseKeeperOptions;
  #newest: { readonly base: Base; readonly dueAtWeight: number } | null = null;
  #checkedAt = -Infinity;
  #readAt = -Infinity;
  /** Whether the log cannot be replayed from the newest base to its end, so that only a new base helps. */
  #isBroken = false;

  constructor(line: Line, options: BaseKeeperOptions) {
    this.#line = line;
    this.#options = options;
  }

  /** Whether a base is known from which the log can be replayed up to `head`. */
  covers(head: SegmentHeader): boolean {
    return !this.#isBroken && this.#newest !== null && this.#newest.base.index >= head.run.since;
  }

  /** Whether {@link take} has something to do. `now` is the leader's time in seconds. */
  hasWork(head: SegmentHeader, now: number): boolean {
    return Math.abs(now - this.#checkedAt) >= CHECK_SECONDS || this.#isDue(head, now);
  }

  #isDue(head: SegmentHeader, now: number): boolean {
    if (this.#newest === null || !this.covers(head)) return true;
    const { base, dueAtWeight } = this.#newest;
    // Nothing can expire until there is a later base, however slowly the log grows.
    const isOld = head.last > base.index && Math.abs(now - base.second) * 1_000 >= this.#options.retainMs;
    return isOld || (head.weight >= dueAtWeight && Math.abs(now - base.second) >= MIN_SECONDS);
  }

  /** Takes a base and returns it, unless the archive turns out to have one that will do. */
  async take(head: SegmentHeader, now: number): Promise<Base | null> {
    const newest = (await this.#line.bases()).at(-1);
    if (Math.abs(now - this.#readAt) >= READ_SECONDS) {
      const isOfUse = newest !== undefined && newest.index >= head.run.since;
      const found = isOfUse ? await this.#line.findDamage(newest, head.number, head.identity) : null;
      if (found !== null) this.#options.onDamage(`${found.damage}, so a new base is taken`);
      this.#isBroken = found !== null;
      this.#readAt = now;
    }
    await this.#use(newest);
    this.#checkedAt = now;
    if (!this.#isDue(head, now)) return null;
    const base = await this.#upload(head);
    await this.#use(base ?? undefined);
    this.#isBroken = false;
    return base;
  }

  async #use(base: Base | undefined): Promise<void> {
    if (base !== undefined && isDeepStrictEqual(base, this.#newest?.base)) return;
    const object =
      base === undefined ? null : await this.#options.archive.store.open(this.#line.baseName(base));
    await object?.close();
    this.#newest = null;
    if (base === undefined || object === null) return;
    const segment = await this.#line.segment(base.segment);
    if ('damage' in segment) return;
    this.#newest = { base, dueAtWeight: segment.header.weight + Math.max(object.size, MIN_LOG_BYTES) };
  }

  async #upload(head: SegmentHeader): Promise<Base | null> {
    const { api, archive, signal, wallNow } = this.#options;
    let base: Base | null = null;
    const prepare = async ({ identity, revision, source }: Begun): Promise<string> => {
      const log = new LogCalls(api, signal);
      const page = await log.read({}).finally(() => log.close());
      if (identity !== head.identity || page.identity !== identity || revision < head.reached.revision)
        throw new SeaworthyError('unavailable', 'another cluster answers at the endpoints now');
      // The index of a backup is that of its last command, but the backup also includes Raft's own entries after that.
      const index = Math.max(source.index ?? 0, head.last);
      base = { segment: head.number, index, revision, second: page.now };
      return this.#line.baseName(base);
    };
    const upload = { store: archive.store, key: archive.key, serializable: false, prepare };
    await withConnection((connection) =>
      uploadBackup(new BackupCalls(api(), connection, signal, wallNow), upload),
    );
    return base;
  }
}
