import { readdirSync, readFileSync } from 'node:fs';

import { hasMarkerFile, type MarkerFile } from './marker-file.ts';

interface Running {
  readonly id: number;
  readonly parent: number;
  readonly group: number;
  /** The start time, which distinguishes the process from a later one with the same id. */
  readonly start: string;
}

/**
 * Tracks a process and all its descendants. An orphan is recognized from an earlier scan, by its
 * process group, or by an inherited environment variable or open file. Always empty on systems
 * without `/proc`.
 */
export class ProcessTree {
  readonly #starts = new Map<number, string>();
  /** Processes whose environment was read and lacks the variable. */
  readonly #others = new Map<number, string>();
  readonly #variable: string;
  readonly #marker: MarkerFile | null;
  readonly #root: number;

  /** `variable` has the form `NAME=value`. No process outside the tree may have it in its environment. */
  constructor(root: number, variable: string, marker: MarkerFile | null) {
    this.#marker = marker;
    this.#variable = variable;
    this.#root = root;
    for (const { id, start } of read(root, true)) this.#starts.set(id, start);
  }

  /** The ids of the tree's running processes. */
  scan(): readonly number[] {
    if (this.#starts.size === 0) return [];
    const all = readdirSync('/proc')
      .map(Number)
      .filter(Number.isInteger)
      .flatMap((id) => read(id));
    const found = new Set(
      all.filter(
        (each) =>
          this.#starts.get(each.id) === each.start || each.group === this.#root || this.#isMarked(each),
      ),
    );
    for (const { id, start } of found) {
      this.#starts.set(id, start);
      for (const other of all) if (other.parent === id) found.add(other);
    }
    return [...found].map(({ id }) => id);
  }

  #isMarked({ id, start }: Running): boolean {
    if (this.#others.get(id) === start) return false;
    if (this.#marker !== null && hasMarkerFile(id, this.#marker)) return true;
    try {
      const environment = readFileSync(`/proc/${id}/environ`, 'latin1');
      if (environment.split('\0').includes(this.#variable)) return true;
      // The environment reads as empty for a moment during exec.
      if (environment === '') return false;
    } catch {
      // The process belongs to another user, or has ended.
    }
    this.#others.set(id, start);
    return false;
  }
}

function read(id: number, evenIfEnded = false): Running[] {
  try {
    const stat = readFileSync(`/proc/${id}/stat`, 'latin1');
    // The process name precedes the fields and may contain any character.
    const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ');
    return fields[0] === 'Z' && !evenIfEnded
      ? []
      : [{ id, parent: Number(fields[1]), group: Number(fields[2]), start: fields[19] ?? '' }];
  } catch {
    return [];
  }
}
