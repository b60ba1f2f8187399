import { readdirSync, readFileSync } from 'node:fs';

interface Running {
  readonly id: number;
  readonly parent: number;
  /** Tells it from a later process with the same id. */
  readonly start: string;
}

/** A process and all that it has started, also once their parents are gone. Empty where the system has no `/proc`. */
export class ProcessTree {
  readonly #starts = new Map<number, string>();

  constructor(root: number) {
    for (const { id, start } of read(root)) this.#starts.set(id, start);
  }

  /** The ids of those that run now. */
  look(): readonly number[] {
    if (this.#starts.size === 0) return [];
    const all = readdirSync('/proc').map(Number).filter(Number.isInteger).flatMap(read);
    const found = new Set(all.filter(({ id, start }) => this.#starts.get(id) === start));
    for (const { id, start } of found) {
      this.#starts.set(id, start);
      for (const other of all) if (other.parent === id) found.add(other);
    }
    return [...found].map(({ id }) => id);
  }
}

function read(id: number): Running[] {
  try {
    const stat = readFileSync(`/proc/${id}/stat`, 'latin1');
    // Its name comes before, and may hold anything.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' ? [] : [{ id, parent: Number(fields[1]), start: fields[19] ?? '' }];
  } catch {
    return [];
  }
}
