import type { Entry } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';

import { describeReply } from '../contracts/replies.ts';
import type { AccessLoad } from '../plan.ts';

const RESTORE_EVERY_ENTRIES = 4;

/**
 * Applies a log to two machines, of which one is replaced by its snapshot every few entries, and says where their replies
 * first differ. Nodes restore too seldom to meet every state, and state hashes omit whatever a snapshot omits.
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
