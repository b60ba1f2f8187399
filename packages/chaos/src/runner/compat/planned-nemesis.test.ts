import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { ChaosError } from '../../errors.ts';
import { useVirtualTime } from '../../util/virtual-time/use-virtual-time.test.support.ts';
import type { FaultRecord } from '../history/event.ts';
import { FAULT_KINDS, type FaultKind } from '../nemesis/faults/kinds.ts';
import { LEADER, one, play, type Line } from '../nemesis/testing/play.test.support.ts';
import { ScriptedEnvironment } from '../nemesis/testing/scripted-environment.test.support.ts';
import { ScriptedMembers } from '../nemesis/testing/scripted-members.test.support.ts';
import { plannedNemesis } from './planned-nemesis.ts';
import { planFaults, type PlannedFault } from './schedule.ts';

useVirtualTime();

const nodes = ['n1', 'n2', 'n3', 'n4', 'n5'];

function outcomes(lines: readonly Line[]): string[] {
  const stops = lines.filter(({ f }) => f === 'stop').map(({ value }) => value as FaultRecord);
  return stops.map(({ id, status }) => `${id} ${status}`);
}

describe('a planned nemesis', () => {
  it('still requires the requested kinds of fault that did not fit into the plan', () => {
    const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warning.mockRestore());
    const kinds: FaultKind[] = ['kill', 'pause', 'partition-one'];
    const plan = planFaults({ seed: 1, nodes: ['n1'], durationMs: 8000, kinds });
    expect(plan).toHaveLength(1);
    expect(new Set(plannedNemesis(plan).names)).toEqual(new Set(kinds));
    expect(new Set(plannedNemesis(plan.map((fault) => ({ ...fault }))).names)).toEqual(new Set(kinds));
    expect(warning.mock.calls.map(([text]) => text)).toEqual([
      'partition-one cannot be planned: it needs at least 2 nodes',
      'pause cannot be planned: the time limit is too short; use 13 s',
    ]);
  });

  it('requires by default only the kinds of fault that the environment supports', async () => {
    const environment = new ScriptedEnvironment();
    const namesIn = async (durationMs: number): Promise<string[] | undefined> =>
      (await plannedNemesis(planFaults({ seed: 1, nodes, durationMs })).namesIn?.(environment))?.toSorted();
    environment.unavailable.add('clock-monotonic');
    const others = FAULT_KINDS.filter((kind) => !/clock|member/.test(kind)).sort();
    expect(await namesIn(90_000)).toEqual(['clock-jump', ...others]);
    environment.readClock = () => Promise.reject(new ChaosError('fault_unsupported', 'no clock'));
    expect(await namesIn(90_000)).toEqual(others);
    // The time slot of the unsupported clock jump is given to the next kind.
    expect(await namesIn(14_000)).toEqual(['kill', 'partition-leader']);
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
