import { describe, expect, it } from 'vitest';

import type { ClusterRunResult, Site } from '../../../simulator/engine/plan.ts';
import { choosePlan } from '../choose-plan.ts';
import { ScriptedRun } from '../scripted-run.test.support.ts';
import { playSiteTrial } from './site-trial.ts';

const DISTANT: Site = { regions: 3, roundTripMs: 400, syncMs: 1 };
const SLOW_DISKS: Site = { regions: 1, roundTripMs: 0, syncMs: 200 };

async function trialOn(
  site: Site,
  electionTimeoutMs: number,
): Promise<Pick<ClusterRunResult, 'violation'> & { readonly trace: string }> {
  const timing = { size: 3, electionTimeoutMs, heartbeatMs: 100, leaseDrift: null };
  const lines: string[] = [];
  const { violation } = await playSiteTrial({ ...choosePlan(1), ...timing }, site, {
    trace: (line) => void lines.push(line),
  });
  return { violation, trace: lines.join('\n') };
}

describe('the trial of a site', () => {
  it.each([
    ['distant members', DISTANT],
    ['slow disks', SLOW_DISKS],
  ])("meets the manual's time bounds with %s", async (_, site) => {
    const { violation, trace } = await trialOn(site, 2_000);
    if (violation !== null) expect.fail(violation.message);
    expect(trace.match(/a (join|catch-up by snapshot|failover .*) took/g)).toHaveLength(4);
  });
});

describe('a site', () => {
  it('still delays a read after all faults are healed', async () => {
    const run = await ScriptedRun.start({ size: 3, site: DISTANT, electionTimeoutMs: 2_000 });
    run.faults.healAll();
    const { leader, scheduler } = run.world;
    const sentMs = scheduler.nowMs;
    let isConfirmed = false;
    leader?.loop.dispatch('test', () => leader.process?.node?.read(() => (isConfirmed = true)));
    await run.until('a majority confirms the leader', () => isConfirmed);
    expect(scheduler.nowMs - sentMs).toBeGreaterThanOrEqual(DISTANT.roundTripMs);
  });

  it('still replaces its leader if round trips take longer than the election timeout', async () => {
    const { trace } = await trialOn({ ...DISTANT, roundTripMs: 300 }, 250);
    expect(trace).toContain('Raise --election-timeout-ms');
    expect(trace).toMatch(/a failover .* took/);
  });

  it('is drawn for the trial of every seed, from the whole range that the manual supports', () => {
    const sites = Array.from({ length: 300 }, (_, seed) => choosePlan(seed).trialSite as Site);
    const rangeOf = (values: number[]): number[] => [Math.min(...values), Math.max(...values)];
    expect(rangeOf(sites.map(({ roundTripMs }) => roundTripMs))).toEqual([expect.closeTo(0.2, 1), 1_000]);
    expect(rangeOf(sites.map(({ syncMs }) => syncMs))).toEqual([expect.closeTo(0.1, 1), 200]);
  });

  it('is slow in the main run only if that run is long enough to test something', () => {
    const longestRoundTripMs = (durationMs: number): number =>
      Math.max(
        ...Array.from({ length: 100 }, (_, seed) => choosePlan(seed, { durationMs }).site?.roundTripMs ?? 0),
      );
    expect(longestRoundTripMs(10_000)).toBe(10);
    expect(longestRoundTripMs(60_000)).toBe(1_000);
  });
});
