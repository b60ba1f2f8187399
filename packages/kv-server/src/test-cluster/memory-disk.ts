import { MemoryLogStore, MemorySnapshotStore } from '@seaworthy/core/testing';
import type { OpenStorage } from '@seaworthy/replica/internal';

/** The data of one node, which is kept across the node's restarts. */
export class MemoryDisk {
  #logStore = new MemoryLogStore();
  #snapshotStore = new MemorySnapshotStore();
  #note: Uint8Array | null = null;

  async open(): Promise<OpenStorage> {
    const logStore = (this.#logStore = new MemoryLogStore(this.#logStore));
    const snapshotStore = (this.#snapshotStore = new MemorySnapshotStore(this.#snapshotStore));
    return {
      logStore,
      snapshotStore,
      note: {
        read: async () => this.#note,
        write: async (bytes) => void (this.#note = new Uint8Array(bytes)),
      },
      close: () => logStore.close(),
    };
  }
}
