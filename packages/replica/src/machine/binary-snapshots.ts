import { describe, invalidMachine, isBytes, restoreFailed, snapshotOf } from './check-machine.ts';
import type { UserSnapshots } from './snapshot.ts';
import type { BinaryStateMachine } from './types.ts';

export function binarySnapshots(machine: BinaryStateMachine): UserSnapshots {
  return {
    snapshot() {
      const snapshot = snapshotOf(machine);
      if (!isBytes(snapshot))
        throw invalidMachine(
          `snapshot() returned bytes at the start, and now ${describe(snapshot)}; always return bytes`,
        );
      return snapshot;
    },
    async restore(chunks) {
      const reading = { hasBegun: false, hasFailed: false };
      async function* watched(): AsyncGenerator<Uint8Array> {
        reading.hasBegun = true;
        try {
          yield* chunks;
        } catch (error) {
          reading.hasFailed = true;
          throw error;
        }
      }
      try {
        await machine.restore(watched());
      } catch (cause) {
        // An error from reading the snapshot is not the state machine's fault, so it is passed on unchanged.
        throw reading.hasFailed ? cause : restoreFailed(cause);
      }
      if (!reading.hasBegun)
        throw invalidMachine(
          'restore() did not read the snapshot. It gets the bytes in parts: async restore(chunks) { for await (const chunk of chunks) … }',
        );
    },
  };
}
