import { describe, expect, it } from 'vitest';

import type { Fault } from '../../simulator/engine/plan.ts';
import type { Plan, RunResult } from './plan.ts';
import { planOf, resultOf, violationOf } from './pool/scripted-engine.test.support.ts';
import { shrink } from './shrink.ts';

const pause = (atMs: number, forMs = 1_000): Fault => ({ type: 'pause', atMs, forMs, node: 'leader' });
const crash = (atMs: number, forMs = 1_000): Fault => ({
  type: 'crash',
  atMs,
  forMs,
  nodes: ['leader', 2, 'random'],
  survival: 0,
});
const noise = (atMs: number): Fault => ({ type: 'transfer', atMs, to: 'random' });

const many = [
  ...Array.from({ length: 20 }, (_, position) => noise(100 * position)),
  crash(2_500),
  ...Array.from({ length: 20 }, (_, position) => noise(3_000 + 100 * position)),
  pause(6_000),
  ...Array.from({ length: 20 }, (_, position) => noise(6_500 + 100 * position)),
];

/**
 * A fake system that breaks when one node crashes and another pauses. It records the plans that it was asked to run.
 */
function system(judge: (plan: Plan) => RunResult['violation'] = violationOf): {
  plans: Plan[];
  run: (plan: Plan) => Promise<RunResult>;
} {
  const plans: Plan[] = [];
  const run = (plan: Plan): Promise<RunResult> => {
    plans.push(plan);
    return Promise.resolve(resultOf(plan, judge(plan)));
  };
  return { plans, run };
}

function failureOf(plan: Plan, judge = violationOf): RunResult {
  return resultOf(plan, judge(plan));
}

describe('shortening a failing schedule', () => {
  it('finds the two faults that matter among sixty-two, and removes everything else', async () => {
    const { run } = system();
    const { plan, violation, complete, traceHash } = await shrink(failureOf(planOf(1, many)), run);
    expect(plan.faults).toEqual([{ ...crash(2_500, 7), nodes: ['random'] }, { ...pause(6_000, 7) }]);
    expect(plan).toMatchObject({ size: 3, spares: 0, clients: 1, keys: 1, operationsPerSecond: 1 });
    expect(plan.link).toMatchObject({ loss: 0, duplication: 0, reordering: 0, minDelayMs: 1 });
    expect(plan.durationMs).toBeLessThan(6_010);
    expect(violation).toEqual(violationOf(plan));
    expect(traceHash).toBe(resultOf(plan, violation).traceHash);
    expect(complete).toBe(true);
  });

  it('keeps only as many transaction clients as the failure needs', async () => {
    const transactionLoad = { model: 'list-append', clients: 5, operationsPerSecond: 30, keys: 2 } as const;
    const start = { ...planOf(1, many), transactionLoad };
    const needsTwo = (plan: Plan): RunResult['violation'] =>
      (plan.transactionLoad?.clients ?? 0) >= 2 ? violationOf(plan) : null;
    expect((await shrink(failureOf(start), system(needsTwo).run)).plan.transactionLoad?.clients).toBe(2);
    expect((await shrink(failureOf(start), system().run)).plan.transactionLoad?.clients).toBe(0);
  });

  it('leaves out the events and features that do not matter', async () => {
    const revoke = { type: 'revoke', atMs: 20 } as const;
    const events = [{ type: 'backup', atMs: 10 }, revoke, { type: 'grant', atMs: 30 }] as const;
    const features = {
      nativeClients: 3,
      etcdClients: 2,
      endpoints: 'balancer',
      hasAccessControl: true,
      events,
    } as const;
    const judge = ({ features: left }: Plan): RunResult['violation'] =>
      left?.hasAccessControl === true && left.etcdClients > 0 && left.events.includes(revoke)
        ? { property: 'watch-rights', message: '', atMs: 25 }
        : null;
    const { plan } = await shrink(failureOf(planOf(1, [], { features }), judge), system(judge).run);
    expect(plan.features).toEqual({
      nativeClients: 1,
      etcdClients: 1,
      endpoints: 'all',
      hasAccessControl: true,
      events: [revoke],
    });
  });

  it('produces a plan that violates the same property when it is run again', async () => {
    const { run } = system();
    const { plan, violation } = await shrink(failureOf(planOf(1, many)), run);
    expect((await run(plan)).violation).toEqual(violation);
  });

  it('tries the same plans every time', async () => {
    const first = system();
    const second = system();
    await shrink(failureOf(planOf(1, many)), first.run);
    await shrink(failureOf(planOf(1, many)), second.run);
    expect(second.plans).toEqual(first.plans);
  });

  it('stays within its limit of runs, and reports that the result is incomplete', async () => {
    const { run, plans } = system();
    const { runs, complete, plan } = await shrink(failureOf(planOf(1, many)), run, { maxRuns: 9 });
    expect(runs).toBe(9);
    expect(plans).toHaveLength(9);
    expect(complete).toBe(false);
    expect(violationOf(plan)).not.toBeNull();
    expect(plan.faults.length).toBeLessThan(many.length);
  });

  it('never tries a plan twice', async () => {
    const { run, plans } = system();
    await shrink(failureOf(planOf(1, many)), run, { maxRuns: 1_000 });
    expect(new Set(plans.map((plan) => JSON.stringify(plan))).size).toBe(plans.length);
  });

  it('does not accept a plan that violates a different property', async () => {
    const judge = (plan: Plan): RunResult['violation'] => {
      const found = violationOf(plan);
      if (found !== null) return found;
      return { property: 'liveness', message: 'stuck', atMs: plan.durationMs };
    };
    const { run } = system(judge);
    const { plan, violation } = await shrink(failureOf(planOf(1, many), judge), run);
    expect(violation.property).toBe('log-matching');
    expect(plan.faults.map(({ type }) => type)).toEqual(['crash', 'pause']);
  });

  it('treats a run without a result as not failing', async () => {
    const { run } = system();
    const { plan } = await shrink(failureOf(planOf(1, many)), (candidate) =>
      candidate.size < 5 ? Promise.resolve(null) : run(candidate),
    );
    expect(plan.size).toBe(5);
    expect(plan.faults).toHaveLength(2);
  });

  it('leaves an already minimal plan unchanged', async () => {
    const whole = planOf(1, many);
    const { plan, runs } = await shrink(failureOf(whole), (candidate) =>
      Promise.resolve(resultOf(candidate, null)),
    );
    expect(plan).toEqual(whole);
    expect(runs).toBeGreaterThan(0);
  });

  it('shortens a run whose violation is found only by the final checks', async () => {
    const judge = (plan: Plan): RunResult['violation'] =>
      plan.durationMs < 2_000
        ? null
        : { property: 'liveness', message: 'stuck', atMs: plan.durationMs + 10_000 };
    const { run } = system(judge);
    const { plan } = await shrink(failureOf(planOf(1, many), judge), run);
    expect(plan.faults).toEqual([]);
    expect(plan.durationMs).toBeLessThan(3_000);
    expect(plan.durationMs).toBeGreaterThanOrEqual(2_000);
  });

  it('rejects a run without a violation', async () => {
    await expect(shrink(resultOf(planOf(1), null), system().run)).rejects.toThrow(TypeError);
  });
});
