import { describe, expect, it } from 'vitest';

import type { Violation } from '../../../simulator/engine/plan.ts';
import type { QuietWork } from '../plan.ts';
import { ScriptedRun } from '../scripted-run.test.support.ts';
import type { StoreNode } from '../store-program.ts';
import { chooseQuietWork } from './choose-quiet-work.ts';
import { playQuietPhase } from './quiet-phase.ts';
import { measuringMs } from './time-limits.ts';

const PUT: QuietWork = { type: 'put', node: 'leader', afterMs: 100 };
const LEASE: QuietWork = { type: 'lease', node: 'leader', afterMs: 100, ttlMs: 500 };

/** Plays the quiet phase. `impair` is called with the leader and a follower just after the phase has begun. */
async function violationOf(
  quietWork: readonly QuietWork[],
  impair: (leader: StoreNode, follower: StoreNode) => void = () => undefined,
): Promise<Violation | null> {
  const { world } = await ScriptedRun.start({ size: 3, forwardProposals: true, quietWork });
  world.scheduler.schedule(world.plan.electionTimeoutMs + measuringMs(world.plan) + 50, () =>
    impair(world.leader as StoreNode, world.find('follower') as StoreNode),
  );
  await playQuietPhase(world);
  return world.violation;
}

describe('the quiet phase', () => {
  it('accepts a healthy cluster', async () => {
    const quietWork = chooseQuietWork(1, null);
    const { world } = await ScriptedRun.start({ size: 3, forwardProposals: true, quietWork });
    await playQuietPhase(world);
    expect(world.violation).toBeNull();
    expect(world.exercised.quietPhases).toBe(1);
  });

  it('reports a late answer', async () => {
    const violation = await violationOf([{ ...PUT, type: 'get' }], (leader) => leader.pause());
    expect(violation?.property).toBe('timeliness');
    expect(violation?.message).toMatch(/the answer of \S+ to a get/);
  });

  it('reports a write that one follower does not apply', async () => {
    const violation = await violationOf([PUT], (_, follower) => follower.pause());
    expect(violation?.message).toContain('the put of quiet/0 on');
  });

  it('reports a late expiry', async () => {
    const violation = await violationOf([LEASE], ({ computer }) => (computer.rate = 0.7));
    expect(violation?.message).toContain('the event for the expiry');
  });

  it('stops checking once a process has ended', async () => {
    expect(await violationOf([PUT], (leader) => leader.crash(null))).toBeNull();
  });
});
