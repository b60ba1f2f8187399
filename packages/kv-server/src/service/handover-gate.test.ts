import { nodeId } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { HandoverGate } from './handover-gate.ts';

const [OLD, NEW] = [nodeId('n1'), nodeId('n2')];

describe('a closed handover gate', () => {
  it('waits for the requests in flight, and holds back later requests until another node is the leader', async () => {
    const gate = new HandoverGate(new VirtualClock());
    const steps: string[] = [];
    gate.enter(() => undefined);
    const drained = gate.close(OLD).then(() => steps.push('drained'));
    gate.enter(() => steps.push('first'));
    gate.enter(() => steps.push('second'));
    gate.onLeader(null);
    gate.onLeader(OLD);
    await Promise.resolve();
    steps.push('answered');
    gate.leave();
    await drained;
    gate.onLeader(NEW);
    expect(steps).toEqual(['answered', 'drained', 'first', 'second']);
  });

  it('reopens automatically if the handover fails', async () => {
    const clock = new VirtualClock();
    const gate = new HandoverGate(clock);
    await gate.close(OLD);
    clock.advance(2000);
    expect(gate.isClosed).toBe(false);
  });
});
