import type { Lack } from '../../checkers/convergence-check.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { MissingData } from '../../history/event.ts';

/** A placeholder for the missing writes of a key whose reads do not show which particular writes are missing. */
const ANY_WRITE = -1;

/**
 * A write that one read lacked, and that no later read has returned. Times are nanoseconds since the start of the run.
 */
export interface Absence {
  /** The key as a violation names it. */
  readonly label: string;
  /**
   * `firstAt` is the end time of the first read that lacked the write. `lastAt` is the start time of the latest such
   * read.
   */
  readonly firstAt: number;
  lastAt: number;
}

/**
 * Tracks which writes are missing from the reads of a run, and since when. A write is no longer missing once any read
 * returns it.
 */
export class MissingWrites {
  /**
   * Indexed by key, and then by the index of the write. The key that has had a missing write for the longest time comes
   * first.
   */
  readonly #absences = new Map<string, Map<number, Absence>>();
  /** The longest time for which a write was missing before it appeared. */
  #lagNs = 0;

  keys(): string[] {
    return [...this.#absences.keys()];
  }

  /** Records a successful read of these keys, together with all the writes that it lacks. */
  add(read: CompletedOperation, keys: readonly string[], lacks: readonly Lack[]): void {
    for (const key of keys) {
      const known = this.#absences.get(key);
      const absences = new Map<number, Absence>();
      for (const { label, write = ANY_WRITE } of lacks.filter((lack) => lack.key === key)) {
        const absence = known?.get(write) ?? { label, firstAt: read.endTime, lastAt: read.time };
        absence.lastAt = read.time;
        absences.set(write, absence);
      }
      for (const [write, { firstAt, lastAt }] of known ?? [])
        // If only one read lacked the write, that read may have begun before the write was acknowledged.
        if (!absences.has(write) && lastAt >= firstAt)
          this.#lagNs = Math.max(this.#lagNs, read.time - firstAt);
      if (absences.size === 0) this.#absences.delete(key);
      else this.#absences.set(key, absences);
    }
  }

  of(key: string): Absence[] {
    return [...(this.#absences.get(key)?.values() ?? [])];
  }

  /**
   * The first key with a write that has been missing for twice as long as any write that eventually appeared. Because
   * that threshold doubles, a system that is merely slow is suspected only a few times, however long the run is.
   */
  findSuspect(): string | undefined {
    return this.keys().find((key) =>
      this.of(key).some(({ firstAt, lastAt }) => lastAt - firstAt >= 2 * this.#lagNs),
    );
  }

  /**
   * Describes when each write went missing. If the system has delivered other writes late, the period is extended,
   * because a write may have been merely delayed at first and lost only later.
   */
  describe(firstUseOf: (key: string) => number): MissingData[] {
    return [...this.#absences].flatMap(([key, absences]) => {
      const since = firstUseOf(key);
      const groups = new Map<number, MissingData & { writes?: number[] }>();
      for (const [write, { label, firstAt }] of absences) {
        const group = groups.get(firstAt) ?? { key: label, since, until: firstAt + this.#lagNs };
        groups.set(firstAt, group);
        if (write !== ANY_WRITE) (group.writes ??= []).push(write);
      }
      return [...groups.values()];
    });
  }
}
