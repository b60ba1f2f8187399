import { DigestMonitor } from '@seaworthy/replica/internal';

import type { Scheduler } from '../admission/bulk-throttle.ts';
import { yieldToWrites } from '../admission/yield-to-writes.ts';
import type { NodeMonitor } from '../health/node-monitor.ts';
import { encodeCheckpoint } from '../machine/entries/checkpoint.ts';
import { NEWEST_LEVEL } from '../machine/entries/level.ts';
import type { KvStateMachine } from '../machine/kv-state-machine.ts';
import { VERSION } from '../version.ts';
import type { CompleteOptions } from './server-options.ts';

/** Sets up the comparison of this server's state hash with those of the other members. */
export function createDigestMonitor(
  { clock, compareEveryMs, onWarning }: CompleteOptions,
  stateMachine: KvStateMachine,
  monitor: NodeMonitor,
  scheduler: Scheduler,
): DigestMonitor {
  const digests = new DigestMonitor({
    clock,
    intervalMs: compareEveryMs,
    scheduler: yieldToWrites(scheduler, clock, () => stateMachine.lastIndex),
    checkpoint: () => encodeCheckpoint(stateMachine.level),
    // Another release may hash the same state in another way.
    capture: () => ({ version: `${VERSION} ${NEWEST_LEVEL}`, value: stateMachine.hashing() }),
    onEvent: (event) => {
      if (event.type === 'warning')
        onWarning({ component: 'server', code: event.code, message: event.message });
      else monitor.conditions?.check();
    },
  });
  stateMachine.onCheckpoint = (index) => digests.onCheckpoint(index);
  monitor.digests = digests;
  return digests;
}
