import type { Entry } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';

import { describeReply } from '../contracts/replies.ts';
import type { AccessLoad } from '../plan.ts';

const RESTORE_EVERY_ENTRIES = 4;

/**
 * Applies a log to two state machines, and reports where their replies first differ. One of the machines is restored
 * from its own snapshot every few entries.
 *
 * The run itself is not enough to find such a loss. Nodes restore snapshots too rarely to cover every state, and a
 * state hash omits whatever the snapshot omits.
 */
export async function findSnapshotLoss(
  log: readonly Entry[],
  capacities: AccessLoad['capacities'],
  Machine: new () => KvStateMachine = KvStateMachine,
): Promise<string | null> {
  const create = (): KvStateMachine => Object.assign(new Machine(), { capacities });
  const whole = create();
  let restored = create();
  for (const entry of log.filter(({ kind }) => kind === 'command')) {
    if (entry.index % RESTORE_EVERY_ENTRIES === 0) {
      const snapshot = restored.snapshot();
      restored = create();
      await restored.restore(snapshot);
    }
    const [expected, actual] = [repliesTo(entry, whole), repliesTo(entry, restored)];
    if (actual !== expected)
      return `after a restore, entry ${entry.index} is answered with ${actual}, instead of ${expected}`;
  }
  return null;
}

function repliesTo(entry: Entry, machine: KvStateMachine): string {
  return machine.apply([entry]).flat().map(describeReply).join(', ');
}
