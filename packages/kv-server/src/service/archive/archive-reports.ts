import type { Clock } from '@seaworthy/core';
import { z } from 'zod';

/** What an archiver says about its archive. */
export const archiveReport = z.object({
  /** Tells archives apart without naming them. */
  archive: z.string().regex(/^[0-9a-f]{16}$/),
  /** The last index of the log that is in the archive. */
  stored: z.int().min(0),
  /** The archive can restore every write that is older than this. Absent if the archiver does not know that yet. */
  behindMs: z.int().min(0).optional(),
});

export type ArchiveReport = z.infer<typeof archiveReport>;

/** An archive that was silent for this long while another one reports has been replaced by it. */
const REPLACED_MS = 3_600_000;
const MAX_ARCHIVES = 8;

interface Known {
  readonly stored: number;
  /** On the monotonic clock, like `heardAt`. */
  readonly completeAt: number;
  readonly heardAt: number;
}

/** What this node has heard from archivers since it started. With several archives, the one that is furthest behind counts. */
export class ArchiveReports {
  readonly #clock: Pick<Clock, 'monotonicNow'>;
  /** In the order in which they were last heard. */
  readonly #archives = new Map<string, Known>();

  constructor(clock: Pick<Clock, 'monotonicNow'>) {
    this.#clock = clock;
  }

  add({ archive, stored, behindMs }: ArchiveReport): void {
    const now = this.#clock.monotonicNow();
    const before = this.#archives.get(archive)?.completeAt;
    const claimed = behindMs === undefined ? (before ?? now) : now - behindMs;
    // Of two archivers on one archive, only the one that wrote last knows how complete it is.
    const completeAt = Math.max(before ?? -Infinity, claimed);
    this.#archives.delete(archive);
    this.#archives.set(archive, { stored, completeAt, heardAt: now });
    for (const [other, { heardAt }] of this.#archives)
      if (now - heardAt > REPLACED_MS || this.#archives.size > MAX_ARCHIVES) this.#archives.delete(other);
  }

  /** The last index that every archive has. Infinity if no archiver has reported. */
  get stored(): number {
    return Math.min(...this.#archives.values().map(({ stored }) => stored));
  }

  /** The age of the oldest write that an archive may lack. Undefined if no archiver has reported. */
  get behindMs(): number | undefined {
    if (this.#archives.size === 0) return undefined;
    const completeAt = Math.min(...this.#archives.values().map((known) => known.completeAt));
    return Math.round(this.#clock.monotonicNow() - completeAt);
  }
}
