import type { Note } from './member-record-store.ts';

/** The note of an empty data directory, kept in memory. */
export function memoryNote(): Note {
  let stored: Uint8Array | null = null;
  return {
    read: async () => stored,
    write: async (bytes) => {
      stored = bytes;
    },
  };
}
