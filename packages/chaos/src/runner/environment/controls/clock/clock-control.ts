import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { ChaosError } from '../../../../errors.ts';
import { withDeadline } from '../../../../util/deadline.ts';
import { poll } from '../../../../util/retry.ts';
import { SLOW_STATUS_MS } from '../../ask-status.ts';
import type { ClockReading, ClockSetting, NodeAddress } from '../../environment.ts';
import type { SystemUnderTest } from '../../system.ts';
import type { RuntimeClockReading } from './runtime-caveat.ts';

/** The module that is preloaded into a node. It is plain JavaScript, so a built package also uses the file in `src`. */
export const CLOCK_SHIM: string = fileURLToPath(
  new URL('../../../../../src/runner/environment/controls/clock/clock-shim.cjs', import.meta.url),
);

/** The module that sets the wall clock alone. It loads {@link CLOCK_SHIM} from its own folder. */
export const WALL_CLOCK_SHIM: string = join(dirname(CLOCK_SHIM), 'wall-clock-shim.cjs');

/** The content of the file from which the clock shim reads its setting. */
export interface TakenSetting extends ClockSetting {
  readonly sequence: number;
  readonly sinceMs: number;
}

/** The setting with which both clocks equal the host's. */
export const HOST_CLOCK: ClockSetting = { offsetMs: 0, rate: 1, clocks: 'wall-and-monotonic' };

const RATES = { slowest: 0.01, fastest: 100 };
const POLL_MS = 15;
const BEYOND_THE_SHIM = 'file times, native code and other programs keep the real time';

/** Throws `fault_unsupported` unless the offset is finite and the rate is within the supported range. */
export function checkClockSetting(setting: ClockSetting): void {
  const { offsetMs, rate } = setting;
  if (!Number.isFinite(offsetMs) || !(rate >= RATES.slowest && rate <= RATES.fastest)) {
    const expected = `a finite offset and a rate from ${RATES.slowest} to ${RATES.fastest}`;
    throw new ChaosError('fault_unsupported', `expected ${expected}, found ${offsetMs} ms and ${rate}`);
  }
}

/** The content of the shim's file. `sequence` distinguishes a setting from an equal earlier one. */
export function shimSetting(setting: ClockSetting, sequence: number, sinceMs: number): string {
  return JSON.stringify({ sequence, sinceMs, ...setting });
}

/** The variables that make a Node.js process follow `file`. */
export function shimEnvironment(
  file: string,
  shim: string,
  more: readonly string[] = [],
): Record<string, string> {
  const options = [shim, ...more].map((path) => `--require ${JSON.stringify(path)}`);
  return { NODE_OPTIONS: options.join(' '), SEAWORTHY_CLOCK_FILE: file };
}

/** Reads a node's clocks a few times and returns the reading with the least uncertainty. */
export async function readNodeClock(
  system: SystemUnderTest,
  clientUrl: string,
  timeoutMs: number = SLOW_STATUS_MS,
): Promise<ClockReading> {
  const read = (): Promise<ClockReading> =>
    withDeadline(timeoutMs, undefined, (signal) => readOnce(system, clientUrl, signal));
  let best = await read();
  // Repeat only after a quick answer. On a busy machine, the next reading would be just as uncertain, or come too late.
  for (let more = 2; more > 0 && best.uncertaintyMs > 5 && best.uncertaintyMs < timeoutMs / 8; more--) {
    const reading = await read().catch(() => undefined);
    if (reading === undefined) break;
    if (reading.uncertaintyMs < best.uncertaintyMs) best = reading;
  }
  return best;
}

/** Like {@link readNodeClock}, but for a system whose `status` may need all ports of the node. */
export async function askClock(system: SystemUnderTest, node: NodeAddress): Promise<ClockReading> {
  const status: SystemUnderTest['status'] = (url, signal) => system.status(url, signal, node);
  return await readNodeClock({ ...system, status }, node.clientUrl);
}

async function readOnce(
  system: SystemUnderTest,
  clientUrl: string,
  signal: AbortSignal,
): Promise<ClockReading> {
  const [wallBefore, before] = [Date.now(), performance.now()];
  const { clock } = await system.status(clientUrl, signal);
  const halfMs = (performance.now() - before) / 2;
  if (clock === undefined || !Number.isFinite(clock?.wallMs)) {
    const advice =
      'return `clock: { wallMs, monotonicMs }` as the node reads them, or leave out the clock faults';
    throw new ChaosError('fault_unsupported', `\`status\` of ${system.name} reports no clock: ${advice}`);
  }
  // A system that is described in plain JavaScript may report only its wall clock.
  const monotonicMs = Number.isFinite(clock.monotonicMs) ? clock.monotonicMs : before + halfMs;
  return {
    wallOffsetMs: Math.round(clock.wallMs - wallBefore - halfMs),
    monotonicOffsetMs: Math.round(monotonicMs - before - halfMs),
    // Wall clocks are read in whole milliseconds, on both sides.
    uncertaintyMs: Math.ceil(halfMs) + 1,
  };
}

/**
 * Whether a reading of a node's wall clock matches `setting`. `sinceMs` is the host's wall time at which the setting
 * was made.
 */
export function showsSetting(reading: ClockReading, setting: ClockSetting, sinceMs: number): boolean {
  const elapsedMs = Date.now() - sinceMs;
  const expectedMs = setting.offsetMs + (setting.rate - 1) * elapsedMs;
  return (
    Math.abs(reading.wallOffsetMs - expectedMs) <= reading.uncertaintyMs + 20 * Math.max(1, setting.rate)
  );
}

/**
 * Waits until the node's clock matches the setting. Gives up without an error, because a node that does not answer is
 * acceptable here.
 */
export async function awaitSetting(
  read: () => Promise<ClockReading>,
  setting: ClockSetting,
  sinceMs: number,
  timeoutMs: number,
): Promise<void> {
  const isSettled = async (): Promise<boolean> => {
    const reading = await read().catch(() => undefined);
    return reading === undefined || showsSetting(reading, setting, sinceMs);
  };
  await poll(isSettled, { timeoutMs, intervalMs: POLL_MS });
}

/** The last setting that {@link CLOCK_SHIM} has applied from `file`, if any. */
export async function readTakenSetting(file: string): Promise<TakenSetting | undefined> {
  const text = await readFile(`${file}.taken`, 'utf8').catch(() => undefined);
  return text === undefined ? undefined : (JSON.parse(text) as TakenSetting);
}

/**
 * Returns the clocks that the node's `status` reports. If it reports none, the reading is computed from the setting
 * that the shim has applied, which `taken` returns.
 */
export async function readShimmedClock(
  ask: Promise<ClockReading>,
  taken: () => Promise<TakenSetting | undefined>,
): Promise<RuntimeClockReading> {
  try {
    return await ask;
  } catch (cause) {
    if (!(cause instanceof ChaosError && cause.code === 'fault_unsupported')) throw cause;
    const { offsetMs, rate, clocks, sinceMs } = (await taken()) ?? { ...HOST_CLOCK, sinceMs: 0 };
    const driftMs = Math.round((rate - 1) * (Date.now() - sinceMs));
    const monotonicOffsetMs = clocks === 'wall' ? 0 : Math.max(0, offsetMs) + driftMs;
    return {
      wallOffsetMs: offsetMs + driftMs,
      monotonicOffsetMs,
      uncertaintyMs: 0,
      source: 'the preloaded module',
      caveat: BEYOND_THE_SHIM,
    };
  }
}
