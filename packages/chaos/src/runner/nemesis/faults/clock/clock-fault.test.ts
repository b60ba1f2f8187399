import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { readNodeClock } from '../../../environment/controls/clock/clock-control.ts';
import type { ClockSetting } from '../../../environment/environment.ts';
import type { NodeStatus } from '../../../environment/system.ts';
import type { Evidence } from '../../interface/injection.ts';
import { contextOf, LEADER } from '../../testing/play.test.support.ts';
import { ScriptedEnvironment } from '../../testing/scripted-environment.test.support.ts';
import { CLOCK_FAULT } from './clock-fault.ts';

const JUMP: ClockSetting = { offsetMs: 5000, rate: 1, clocks: 'wall' };
const DRIFT: ClockSetting = { offsetMs: 0, rate: 2, clocks: 'wall-and-monotonic' };

/** The clock that a node reports when the setting puts it `skewMs` ahead. */
type Report = (skewMs: number) => NodeStatus['clock'] | Promise<never>;

const obeys: Report = (skewMs) => ({ wallMs: Date.now() + skewMs, monotonicMs: performance.now() + skewMs });

async function skew(setting: ClockSetting, report: Report, lengthMs = 3000): Promise<Evidence> {
  const environment = new ScriptedEnvironment();
  const since = Date.now();
  const status = async (): Promise<NodeStatus> => {
    const { offsetMs = 0, rate = 1 } = environment.skewed.get('n1') ?? {};
    const clock = await report(offsetMs + (rate - 1) * (Date.now() - since));
    return { node: 'n1', role: 'leader', term: 1, ...(clock === undefined ? {} : { clock }) };
  };
  environment.readClock = () => readNodeClock({ ...environment.system, status }, '');
  const context = contextOf(environment, 'n1');
  const state = await CLOCK_FAULT.prepare({ target: LEADER, setting }, context);
  // `runAllTimers` is not used, because the worker is shared, and a periodic timer from another test file would keep it
  // running forever.
  let isInjected = false;
  const injection = CLOCK_FAULT.start(state, context).finally(() => (isInjected = true));
  await vi.advanceTimersByTimeAsync(0);
  while (!isInjected) await vi.advanceTimersToNextTimerAsync();
  await injection;
  vi.advanceTimersByTime(lengthMs);
  return await CLOCK_FAULT.evidence(state, context);
}

const indeterminate = (reason: RegExp): object => ({
  status: 'indeterminate',
  reason: expect.stringMatching(reason) as string,
});

describe('a clock fault', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  it('is confirmed if the time that the node reports has moved', async () => {
    expect(await skew(JUMP, obeys)).toMatchObject({
      status: 'installed',
      evidence: "the time that n1 itself reports moved by 5000 ms relative to the host's clock",
      measured: { wallOffsetMs: 5000, expectedMs: 5000 },
    });
    expect(await skew(DRIFT, obeys)).toMatchObject({
      status: 'installed',
      measured: { wallOffsetMs: 3000, monotonicOffsetMs: 3000 },
    });
  });

  it('can be measured on a node that takes a second to answer', async () => {
    const status = async (): Promise<NodeStatus> => {
      await new Promise((resolve) => setTimeout(resolve, 1000));
      const clock = { wallMs: Date.now() + 5000, monotonicMs: performance.now() };
      return { node: 'n1', role: 'leader', term: 1, clock };
    };
    const reading = readNodeClock({ ...new ScriptedEnvironment().system, status }, '');
    await Promise.all([
      expect(reading).resolves.toMatchObject({ wallOffsetMs: 5500, uncertaintyMs: 501 }),
      vi.advanceTimersByTimeAsync(3000),
    ]);
  });

  it('keeps the first reading of a clock if a second reading fails', async () => {
    const status = vi
      .fn<() => Promise<NodeStatus>>()
      .mockRejectedValue(new Error('connection reset'))
      .mockImplementationOnce(() => {
        const clock = { wallMs: Date.now() + 5000, monotonicMs: performance.now() };
        vi.advanceTimersByTime(100);
        return Promise.resolve({ node: 'n1', role: 'leader', term: 1, clock });
      });
    const reading = await readNodeClock({ ...new ScriptedEnvironment().system, status }, '');
    expect(reading).toMatchObject({ wallOffsetMs: 4950, uncertaintyMs: 51 });
    expect(status).toHaveBeenCalledTimes(2);
  });

  it('is confirmed even if a busy node applied the drift late', async () => {
    const late: Report = (skewMs) => ({
      wallMs: Date.now() + skewMs,
      monotonicMs: performance.now() + Math.max(0, skewMs - 900),
    });
    expect(await skew(DRIFT, late)).toMatchObject({
      status: 'installed',
      measured: { monotonicOffsetMs: 2100 },
    });
  });

  it('needs no monotonic clock if it acts on the wall clock', async () => {
    const wallOnly: Report = (skewMs) => ({ wallMs: Date.now() + skewMs }) as NodeStatus['clock'];
    expect(await skew(JUMP, wallOnly)).toMatchObject({ status: 'installed' });
    expect(await skew(DRIFT, wallOnly)).toMatchObject(indeterminate(/found 3000 ms \(wall\) and 0 ms/));
  });

  it.each([JUMP, DRIFT])('is indeterminate if the node ignores the setting %o', async (setting) => {
    expect(await skew(setting, () => obeys(0))).toMatchObject(indeterminate(/did not move.*node itself/));
  });

  it('is indeterminate if the change is within the measurement tolerance', async () => {
    const ignores: Report = () => obeys(0);
    expect(await skew({ ...JUMP, offsetMs: 80 }, ignores)).toMatchObject(indeterminate(/too small/));
    expect(await skew({ ...JUMP, offsetMs: 120 }, (skewMs) => obeys(skewMs / 4))).toMatchObject(
      indeterminate(/too small/),
    );
    expect(await skew({ ...DRIFT, rate: 1.02 }, ignores)).toMatchObject(indeterminate(/too small/));
    expect(await skew(DRIFT, ignores, 0)).toMatchObject(indeterminate(/too small/));
  });

  it('is verified again at its end if the node was too busy at its start', async () => {
    let calls = 0;
    const busy: Report = (skewMs) =>
      skewMs > 0 && ++calls <= 3 ? Promise.reject(new Error('busy')) : obeys(skewMs);
    expect(await skew(JUMP, busy)).toMatchObject({ status: 'installed' });
  });

  it('says what to do if the node reports no clock', async () => {
    expect(await skew(JUMP, () => undefined)).toMatchObject(indeterminate(/no clock: return `clock: /));
  });

  it('does not hang if a status request is never answered', async () => {
    const hangs: Report = () => new Promise<never>(() => undefined);
    expect(await skew(JUMP, hangs)).toMatchObject(indeterminate(/could not be read: no answer/));
  });
});
