import { describe, expect, it } from 'vitest';

import { ChaosError } from '../../errors.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { FaultRecord } from '../history/event.ts';
import { FAULT_KINDS } from './faults/kinds.ts';
import { LEADER, one, play, type Line } from './testing/play.test.support.ts';
import { ScriptedEnvironment } from './testing/scripted-environment.test.support.ts';
import { ScriptedMembers } from './testing/scripted-members.test.support.ts';
import { planFaults, plannedNemesis, type PlannedFault } from './planned-faults.ts';

useVirtualTime();

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];

function outcomes(lines: readonly Line[]): string[] {
  const stops = lines.filter(({ f }) => f === 'stop').map(({ value }) => value as FaultRecord);
  return stops.map(({ id, status }) => `${id} ${status}`);
}

describe('a planned nemesis', () => {
  it('requires a requested kind of fault even if the environment does not support it', async () => {
    const environment = new ScriptedEnvironment();
    environment.unavailable.add('pause');
    const plan = planFaults({ seed: 1, nodes, durationMs: 20_000, kinds: ['kill', 'pause'] });
    expect((await plannedNemesis(plan).namesIn?.(environment))?.toSorted()).toEqual(['kill', 'pause']);
  });

  it('requires by default only the kinds of fault that the environment supports, also in a copy of the plan', async () => {
    const environment = new ScriptedEnvironment();
    const plan = structuredClone(planFaults({ seed: 1, nodes, durationMs: 300_000 }));
    const namesIn = async (): Promise<string[] | undefined> =>
      (await plannedNemesis(plan).namesIn?.(environment))?.toSorted();
    expect(plan.map(({ action }) => action.kind)).toContain('member-remove');
    expect(await namesIn()).toEqual(FAULT_KINDS.filter((kind) => !/member/.test(kind)).sort());
    environment.readClock = () => Promise.reject(new ChaosError('fault_unsupported', 'no clock'));
    expect(await namesIn()).toEqual(FAULT_KINDS.filter((kind) => !/clock|member/.test(kind)).sort());
  });

  it('refuses a hand-written plan that has an unknown kind', () => {
    const plan = one({ kind: 'puase' as 'pause', target: LEADER });
    expect(() => plannedNemesis(plan)).toThrow('the nearest known one is "pause"');
  });
});

describe('a nemesis that may repeat', () => {
  const repeating = async (
    environment: ScriptedEnvironment,
    plan: readonly PlannedFault[],
    during?: (nowMs: number) => void,
  ): Promise<string[]> =>
    outcomes((await play(environment, plan, during, undefined, undefined, { repeats: 2 })).lines);

  it('retries a refused kind of fault until it takes effect', async () => {
    const admin = new ScriptedMembers();
    const relent = (nowMs: number): void => void (admin.refusal = nowMs === 0 ? 'quorum_at_risk' : undefined);
    const plan = one({ kind: 'member-remove', target: LEADER });
    expect(await repeating(admin, plan, relent)).toEqual(['f1 skipped', 'f1.2 installed']);
  });

  it('gives up on a kind of fault whose effect can never be confirmed', async () => {
    const admin = new ScriptedMembers();
    admin.filesLeft = 1;
    expect(await repeating(admin, one({ kind: 'member-empty', target: LEADER }))).toEqual([
      'f1 indeterminate',
      'f1.2 indeterminate',
      'f1.3 indeterminate',
    ]);
  });

  it('does not repeat a fault that the environment cannot inject', async () => {
    const environment = new ScriptedEnvironment();
    environment.unavailable.add('pause');
    expect(await repeating(environment, one({ kind: 'pause', target: LEADER }))).toEqual(['f1 skipped']);
  });

  it('does not start a node that crashed by itself', async () => {
    const admin = new ScriptedMembers();
    for (const node of nodes) admin.down.add(node);
    expect(await repeating(admin, one({ kind: 'kill', target: LEADER }))).not.toContain('f1 installed');
    expect(admin.down.size).toBe(5);
  });
});
