import { VirtualClock } from '@seaworthy/core/testing';
import { pause, type Member } from '@seaworthy/replica/internal';
import { expect, it } from 'vitest';

import { HandoverGate } from '../service/handover-gate.ts';
import type { KvService } from '../service/kv-service.ts';
import { settleInVirtualTime } from '../testing/settle-in-virtual-time.ts';
import { pauseMembers } from './prepare-stop.ts';

it('a leader with a long election timeout holds back requests while it waits for a distant member to pause for the handover', async () => {
  const clock = new VirtualClock();
  const handoverGate = new HandoverGate(clock);
  let hasPaused = false;
  const status = { voters: ['n1', 'n2'], peers: [{ id: 'n2', recentlyActive: true }] };
  const member = {
    node: { id: 'n1', status: () => status },
    network: { addressOf: () => 'n2:1', ask: () => pause(clock, 2100).then(() => (hasPaused = true)) },
  } as unknown as Member<unknown>;
  const paused = pauseMembers(member, { handoverGate } as KvService, { clock, electionTimeoutMs: 2000 });
  const seen = paused.then(() => [hasPaused, handoverGate.isClosed]);
  expect(await settleInVirtualTime(clock, seen)).toEqual([true, true]);
});
