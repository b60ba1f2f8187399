import { signal } from '@preact/signals';

import { BATCH, lockNamesIn, type LeaseReader } from './lease-reader.ts';

/** The pause between two requests, so that the search does not crowd out the server's other clients. */
const PAUSE_MS = 100;

/** A search of all leases for locks, which runs only when the user asks for it. */
export class LockSearch {
  /** Null before the first search. */
  readonly progress = signal<{ readonly done: number; readonly total: number } | null>(null);
  /** The names of the locks that were found. A name is kept until its lock is seen to be free. */
  readonly names = new Set<string>();

  async run(reader: LeaseReader, ids: readonly number[]): Promise<void> {
    this.progress.value = { done: 0, total: ids.length };
    try {
      for (let start = 0; start < ids.length; start += BATCH) {
        if (start > 0) await new Promise((resolve) => window.setTimeout(resolve, PAUSE_MS));
        const keys = await reader.allKeys(ids.slice(start, start + BATCH));
        for (const name of lockNamesIn(keys)) this.names.add(name);
        this.progress.value = { done: Math.min(ids.length, start + BATCH), total: ids.length };
      }
    } catch (error) {
      this.progress.value = null;
      throw error;
    }
  }
}
