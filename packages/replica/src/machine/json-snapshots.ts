import { expectSynchronous, ignoreRejection, restoreFailed, snapshotOf } from './check-machine.ts';
import { readJson } from './json-reader.ts';
import { writeJson } from './json-writer.ts';
import type { UserSnapshots } from './snapshot.ts';
import type { JsonStateMachine } from './types.ts';

export function jsonSnapshots(machine: JsonStateMachine): UserSnapshots {
  return {
    snapshot(hold) {
      const work = writeJson(snapshotOf(machine));
      let step = work.next();
      if (step.done !== true && hold !== null) return whenEncoded(hold.run(work));
      while (step.done !== true) step = work.next();
      return Buffer.concat(step.value);
    },
    async restore(chunks) {
      const snapshot = await readJson(chunks);
      const untrusted: { restore(snapshot: unknown): unknown } = machine;
      let returned: unknown;
      try {
        returned = untrusted.restore(snapshot);
      } catch (cause) {
        throw restoreFailed(cause);
      }
      expectSynchronous('restore', returned);
    },
  };
}

/**
 * Yields the chunks once all are encoded. Encoding does not wait for the store to read them, so that a slow disk does
 * not delay applying.
 */
function whenEncoded(chunks: Promise<readonly Uint8Array[]>): AsyncIterable<Uint8Array> {
  ignoreRejection(chunks);
  return (async function* (): AsyncGenerator<Uint8Array> {
    yield* await chunks;
  })();
}
