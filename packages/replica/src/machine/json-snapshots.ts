import { checkJsonSnapshot, expectSynchronous, restoreFailed, snapshotOf } from './check-machine.ts';
import type { UserSnapshots } from './snapshot.ts';
import type { JsonStateMachine } from './types.ts';

export function jsonSnapshots(machine: JsonStateMachine): UserSnapshots {
  return {
    snapshot() {
      const snapshot = snapshotOf(machine);
      checkJsonSnapshot(snapshot);
      return Buffer.from(JSON.stringify(snapshot));
    },
    async restore(chunks) {
      const parts: Uint8Array[] = [];
      for await (const chunk of chunks) parts.push(chunk);
      const snapshot: unknown = JSON.parse(new TextDecoder().decode(Buffer.concat(parts)));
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
