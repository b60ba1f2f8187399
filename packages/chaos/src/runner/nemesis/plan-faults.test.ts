import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { FAULT_KINDS, type FaultKind } from './faults/kinds.ts';
import { planFaults, type PlannedFault } from './planned-faults.ts';

const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'];
const seeds = fc.integer({ min: 0, max: 2 ** 32 - 1 });
const kindsOf = (plan: readonly PlannedFault[]): FaultKind[] => plan.map(({ action }) => action.kind);

describe('a plan', () => {
  it('is the same for the same seed, and different for a different seed', () => {
    const plan = (seed: number): PlannedFault[] => planFaults({ seed, nodes: NODES, durationMs: 60_000 });
    expect(plan(7)).toEqual(plan(7));
    expect(plan(7)).not.toEqual(plan(8));
  });

  it('of a minute or more contains every fault that a default run needs', async () => {
    await fc.assert(
      fc.property(seeds, fc.integer({ min: 60_000, max: 75_000 }), (seed, durationMs) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs });
        const kinds = kindsOf(plan);
        expect(kinds.filter((kind) => kind.startsWith('partition')).length).toBeGreaterThanOrEqual(4);
        expect(kinds).toEqual(expect.arrayContaining(['partition-leader', 'kill', 'pause']));
        expect(kinds).toContain('clock-jump');
      }),
    );
  });

  it('is refused if it is too short, and the error gives the time that the kinds need', () => {
    const plan = (durationMs: number): PlannedFault[] =>
      planFaults({ seed: 3, nodes: NODES, durationMs, kinds: ['kill', 'pause'] });
    expect(() => plan(12_000)).toThrow('pause cannot be planned: the time limit is too short; use 13 s');
    expect(kindsOf(plan(13_000)).sort()).toEqual(['kill', 'pause']);
  });

  it('is refused if the cluster is too small for a requested kind', () => {
    expect(() =>
      planFaults({ seed: 1, nodes: ['n1'], durationMs: 60_000, kinds: ['partition-one'] }),
    ).toThrow('partition-one cannot be planned: it needs at least 2 nodes');
  });

  it('has one fault at a time, with quiet periods in between', async () => {
    await fc.assert(
      fc.property(seeds, fc.integer({ min: 20_000, max: 600_000 }), (seed, durationMs) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs });
        let last = 0;
        for (const { startMs, stopMs } of plan) {
          expect(startMs - last).toBeGreaterThanOrEqual(1000);
          expect(stopMs - startMs).toBeGreaterThanOrEqual(2000);
          last = stopMs;
        }
        expect(durationMs - last).toBeGreaterThanOrEqual(2500);
        expect(new Set(plan.map(({ id }) => id)).size).toBe(plan.length);
      }),
    );
  });

  it('contains exactly the requested kinds of fault', async () => {
    await fc.assert(
      fc.property(seeds, fc.subarray([...FAULT_KINDS]), (seed, kinds) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs: 90_000, kinds });
        expect(new Set(kindsOf(plan))).toEqual(new Set(kinds));
      }),
    );
  });

  it('contains by default only the kinds of fault that the size of the cluster allows', () => {
    const kindsFor = (size: number): FaultKind[] =>
      kindsOf(planFaults({ seed: 1, nodes: NODES.slice(0, size), durationMs: 90_000 }));
    expect(kindsFor(1).filter((kind) => kind.startsWith('partition'))).toEqual([]);
    expect(kindsFor(2)).not.toContain('partition-majorities-ring');
    expect(kindsFor(5)).toContain('partition-majorities-ring');
  });

  it('does not repeat a kind if that would displace another requested kind', () => {
    const kinds: FaultKind[] = ['clock-jump', 'partition-halves'];
    expect(kindsOf(planFaults({ seed: 3, nodes: NODES, durationMs: 14_000, kinds })).sort()).toEqual(kinds);
  });

  it('accepts a group of faults, and suggests the nearest name for an unknown kind', () => {
    const plan = (...kinds: string[]): PlannedFault[] =>
      planFaults({ seed: 1, nodes: NODES, durationMs: 30_000, kinds: kinds as FaultKind[] });
    expect(new Set(kindsOf(plan('membership'))).size).toBe(4);
    expect(() => plan('pause', 'kil')).toThrow(
      'unknown kind of fault "kil" (the nearest known one is "kill")',
    );
  });

  it('is refused if there is no time for any fault', () => {
    expect(() => planFaults({ seed: 1, nodes: NODES, durationMs: 5000 })).toThrow(
      'no fault fits the time limit',
    );
  });

  it('never asks a monotonic clock to go back', async () => {
    await fc.assert(
      fc.property(seeds, (seed) => {
        const plan = planFaults({ seed, nodes: NODES, durationMs: 300_000, electionTimeoutMs: 1000 });
        for (const { action } of plan) {
          if (action.kind !== 'clock-jump') continue;
          expect(Math.abs(action.setting.offsetMs)).toBeGreaterThanOrEqual(2000);
          if (action.setting.clocks === 'wall-and-monotonic')
            expect(action.setting.offsetMs).toBeGreaterThan(0);
        }
      }),
    );
  });
});
