import fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { faultsNamed } from '../nemesis/faults/index.ts';
import { FAULT_KINDS, type FaultKind } from '../nemesis/faults/kinds.ts';
import { lackingTime } from '../nemesis/planning/fit-plan.ts';
import type { TimetableOptions } from '../nemesis/planning/timetable.ts';
import { planByRank } from './ranked-planner.ts';
import { planFaults, type PlannedFault } from './schedule.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const seeds = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const kindsOf = (plan: readonly PlannedFault[]): FaultKind[] => plan.map(({ action }) => action.kind);
const withoutTime = (kinds: readonly string[], options: TimetableOptions): ReturnType<typeof lackingTime> =>
  lackingTime(
    planByRank,
    kinds.flatMap((kind) => faultsNamed([kind])),
    options,
  );

describe('a plan', () => {
  it('is the same for the same seed, and different for a different seed', () => {
    const plan = (seed: number): PlannedFault[] => planFaults({ seed, nodes: NODES, durationMs: 60_000 });
    expect(plan(7)).toEqual(plan(7));
    expect(plan(7)).not.toEqual(plan(8));
  });

  it('of a minute or more contains every fault that a default run needs', () => {
    fc.assert(
      fc.property(seeds, fc.integer({ min: 60_000, max: 75_000 }), (seed, durationMs) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs });
        const kinds = kindsOf(plan);
        expect(kinds.filter((kind) => kind.startsWith('partition')).length).toBeGreaterThanOrEqual(4);
        expect(kinds).toEqual(expect.arrayContaining(['partition-leader', 'kill', 'pause']));
        const skews = plan.filter(
          ({ action }) => action.kind === 'clock-jump' && Math.abs(action.setting.offsetMs) > 1000,
        );
        expect(skews.length).toBeGreaterThanOrEqual(2);
      }),
    );
  });

  it('that is too short reports the omitted kinds of fault and the time that they need', () => {
    const options = { seed: 3, nodes: NODES, durationMs: 10_000 };
    const kinds = ['kill', 'pause', 'partition-halves'] as const;
    const { kinds: missing, neededMs } = withoutTime(kinds, options);
    expect(missing).toEqual(['pause', 'partition-halves']);
    expect(withoutTime(kinds, { ...options, durationMs: neededMs }).kinds).toEqual([]);
    expect(withoutTime(kinds, { ...options, durationMs: neededMs - 1_000 }).kinds).not.toEqual([]);
    // A cluster of one node cannot be partitioned, so the partition is not reported as lacking time.
    expect(withoutTime(['partition-one'], { ...options, nodes: ['n1'] })).toEqual({
      kinds: [],
      neededMs: 10_000,
    });
  });

  it('has one fault at a time, with quiet periods in between', () => {
    fc.assert(
      fc.property(seeds, fc.integer({ min: 20_000, max: 600_000 }), (seed, durationMs) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs });
        let last = 0;
        for (const { startMs, stopMs } of plan) {
          expect(startMs - last).toBeGreaterThanOrEqual(1000);
          expect(stopMs - startMs).toBeGreaterThanOrEqual(2000);
          expect(stopMs - startMs).toBeLessThanOrEqual(6500);
          last = stopMs;
        }
        expect(durationMs - last).toBeGreaterThanOrEqual(2500);
        expect(new Set(plan.map(({ id }) => id)).size).toBe(plan.length);
      }),
    );
  });

  it('contains only requested kinds of fault that the size of the cluster allows', () => {
    const warning = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warning.mockRestore());
    const asked = fc.subarray([...FAULT_KINDS], { minLength: 1 });
    fc.assert(
      fc.property(seeds, asked, fc.integer({ min: 1, max: 5 }), (seed, kinds, size) => {
        const plan = planFaults({ seed, nodes: NODES.slice(0, size), durationMs: 40_000, kinds });
        for (const kind of kindsOf(plan)) expect(kinds).toContain(kind);
        if (size === 1) expect(kindsOf(plan).some((kind) => kind.startsWith('partition'))).toBe(false);
        if (size === 2) expect(kindsOf(plan)).not.toContain('partition-majorities-ring');
      }),
    );
  });

  it('uses every kind that was asked for, when there is time for it', () => {
    const kinds: FaultKind[] = ['partition-one', 'clock-drift', 'partition-halves'];
    const plan = planFaults({ seed: 3, nodes: NODES, durationMs: 60_000, kinds });
    expect(new Set(kindsOf(plan))).toEqual(new Set(kinds));
  });

  it('does not repeat a kind if that would displace another requested kind', () => {
    const kinds: FaultKind[] = ['clock-jump', 'partition-halves'];
    expect(kindsOf(planFaults({ seed: 3, nodes: NODES, durationMs: 14_000, kinds })).sort()).toEqual(kinds);
  });

  it.each([1, 2, 3, 4, 5])('of 90 s contains every kind of fault (seed %i)', (seed) => {
    const plan = planFaults({ seed, nodes: NODES, durationMs: 90_000 });
    expect(new Set(kindsOf(plan))).toEqual(new Set(FAULT_KINDS));
    for (const [at, { action, startMs }] of plan.entries()) {
      if (!action.kind.startsWith('member-')) continue;
      expect((plan[at + 1]?.startMs ?? 90_000) - startMs).toBeGreaterThan(6500);
    }
  });

  it('accepts a group of faults, and suggests the nearest name for an unknown kind', () => {
    const plan = (...kinds: string[]): PlannedFault[] =>
      planFaults({ seed: 1, nodes: NODES, durationMs: 30_000, kinds: kinds as FaultKind[] });
    expect(new Set(kindsOf(plan('membership'))).size).toBe(4);
    expect(() => plan('pause', 'kil')).toThrow(
      'unknown kind of fault "kil" (the nearest known one is "kill")',
    );
  });

  it('is empty when there is no time', () => {
    expect(planFaults({ seed: 1, nodes: NODES, durationMs: 5000 })).toEqual([]);
  });

  it('never asks a monotonic clock to go back', () => {
    fc.assert(
      fc.property(seeds, (seed) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs: 300_000, electionTimeoutMs: 1000 });
        for (const { action } of plan) {
          if (action.kind !== 'clock-jump') continue;
          expect(Math.abs(action.setting.offsetMs)).toBeGreaterThan(2000);
          if (action.setting.clocks === 'wall-and-monotonic')
            expect(action.setting.offsetMs).toBeGreaterThan(0);
        }
      }),
    );
  });
});
