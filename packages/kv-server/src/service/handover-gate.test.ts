import { nodeId } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { HandoverGate } from './handover-gate.ts';

const [OLD, NEW] = [nodeId('n1'), nodeId('n2')];

describe('a closed handover gate', () => {
  it('waits for the requests in flight, and holds later ones until another node leads', async () => {
    const gate = new HandoverGate(new VirtualClock());
    const steps: string[] = [];
    let answer = (): void => undefined;
    void gate.pass(() => new Promise<void>((resolve) => (answer = resolve)));
    const drained = gate.close(OLD).then(() => steps.push('drained'));
    const held = gate.pass(() => Promise.resolve(steps.push('sent')));
    gate.onLeader(null);
    gate.onLeader(OLD);
    await Promise.resolve();
    steps.push('answered');
    answer();
    await drained;
    gate.onLeader(NEW);
    await held;
    expect(steps).toEqual(['answered', 'drained', 'sent']);
  });

  it('opens by itself if the handover fails', async () => {
    const clock = new VirtualClock();
    const gate = new HandoverGate(clock);
    await gate.close(OLD);
    clock.advance(2000);
    expect(gate.isClosed).toBe(false);
  });
});
