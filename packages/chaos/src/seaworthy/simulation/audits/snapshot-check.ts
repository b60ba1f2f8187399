import type { Entry, SnapshotStore } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';

import { assertAudit, outcomeOf } from './properties.ts';

/** Restoring is slow, so check only the four snapshots that overlapped the most applied entries. */
const CHECKED = 4;

interface Written {
  readonly host: string;
  readonly index: number;
  readonly chunks: readonly Uint8Array[];
  readonly appliedMeanwhile: number;
}

/**
 * Compares each checked snapshot with the state at its log index. Most snapshots are replaced before any node restores
 * them, so a flaw in them would otherwise go unnoticed.
 */
export class SnapshotCheck {
  #written: readonly Written[] = [];

  /**
   * Records the snapshots that are written to `store`. `applied` returns the index that the node has applied so far.
   * `pause` delays the first chunk, so that the node applies more entries in the meantime.
   */
  follow(host: string, store: SnapshotStore, applied: () => number, pause: () => Promise<void>): void {
    const write = store.write.bind(store);
    store.write = async (meta, source) => {
      const chunks: Uint8Array[] = [];
      let appliedMeanwhile = 0;
      async function* copied(): AsyncIterable<Uint8Array> {
        await pause();
        for await (const chunk of source) {
          chunks.push(new Uint8Array(chunk));
          appliedMeanwhile = applied() - meta.index;
          yield chunk;
        }
      }
      await write(meta, copied());
      this.#written = [...this.#written, { host, index: meta.index, chunks, appliedMeanwhile }]
        .sort((one, other) => other.appliedMeanwhile - one.appliedMeanwhile)
        .slice(0, CHECKED);
    };
  }

  /** `log`: all committed entries. */
  async compare(log: readonly Entry[]): Promise<void> {
    const replayed = new KvStateMachine();
    let through = 0;
    for (const { host, index, chunks } of this.#written.toSorted((one, other) => one.index - other.index)) {
      replayed.apply(log.slice(through, index).filter(({ kind }) => kind === 'command'));
      through = index;
      const restored = new KvStateMachine();
      const outcome = await outcomeOf(restored.restore(streamOf(chunks)));
      assertAudit(
        outcome === 'success' && restored.hash() === replayed.hash(),
        'snapshot-exact',
        () => `the snapshot of ${host} at ${index} is not the state at that index (restoring it: ${outcome})`,
      );
    }
  }
}

/** Yields `chunks`, and then fails with `error` if there is one. */
export async function* streamOf(chunks: readonly Uint8Array[], error?: Error): AsyncIterable<Uint8Array> {
  for (const chunk of chunks) yield await Promise.resolve(chunk);
  if (error !== undefined) throw error;
}
