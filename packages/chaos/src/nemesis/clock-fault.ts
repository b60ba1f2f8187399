import type { ClockReading, ClockSetting, Environment } from '../environment/environment.ts';
import { messageOf } from '../errors.ts';
import type { Evidence, Injection, Measured } from './injection.ts';

export interface ClockFaultOptions {
  readonly environment: Environment;
  readonly node: string;
  readonly setting: ClockSetting;
  readonly note: string;
}

/** A reading may be slow or fail on a busy computer. */
const ATTEMPTS = 3;
/** How far a clock may be from its setting, besides the uncertainty of the readings. */
const TOLERANCE_MS = 100;
/** A node takes up a new rate within this time. */
const RATE_DELAY_MS = 200;

/** Sets a node's clocks, and measures by the node's own readings how far they moved against the host's. */
export function clockFault({ environment, node, setting, note }: ClockFaultOptions): Injection {
  const { clocks, rate } = setting;
  let before: ClockReading | undefined;
  let failure: unknown;
  let since = 0;
  let isInstalled = false;
  const read = (): Promise<ClockReading | undefined> =>
    environment.readClock(node).catch((cause: unknown) => void (failure = cause));
  const verify = async (): Promise<Evidence> => {
    let seen: Evidence | undefined;
    isInstalled = false;
    for (let attempt = 0; before !== undefined && attempt < ATTEMPTS && !isInstalled; attempt += 1) {
      const now = await read();
      if (now !== undefined) seen = judge(node, setting, performance.now() - since, difference(before, now));
      isInstalled = seen?.status === 'installed';
    }
    const reason = `the clock of ${node} could not be read: ${messageOf(failure)}`;
    return seen ?? { status: 'indeterminate', reason, measured: {} };
  };
  return {
    needs: clocks === 'wall' ? ['clock-wall'] : ['clock-wall', 'clock-monotonic'],
    nodes: [node],
    description: `${describe(node, setting)}${note}`,
    inject: async () => {
      before = (await read()) ?? (await read());
      since = performance.now();
      await environment.setClock(node, setting);
    },
    verify,
    // A rate shows only with time, and a node that was too busy to answer may do so now.
    verifyLate: async () => (isInstalled && rate === 1 ? undefined : await verify()),
    undo: () => environment.resetClock(node),
    leftOver: async () => {
      const after = await environment.readClock(node).catch(() => undefined);
      if (after === undefined || Math.abs(after.wallOffsetMs) <= 50 + after.uncertaintyMs) return undefined;
      return `the wall clock of ${node} is still ${after.wallOffsetMs} ms from the host's`;
    },
  };
}

interface Shift {
  readonly wallMs: number;
  readonly monotonicMs: number;
  readonly uncertaintyMs: number;
}

function difference(before: ClockReading, now: ClockReading): Shift {
  return {
    wallMs: now.wallOffsetMs - before.wallOffsetMs,
    monotonicMs: now.monotonicOffsetMs - before.monotonicOffsetMs,
    uncertaintyMs: now.uncertaintyMs + before.uncertaintyMs,
  };
}

/**
 * Installed if the clocks moved as requested, `elapsedMs` after the setting, and by more than the measurement
 * error.
 */
function judge(node: string, setting: ClockSetting, elapsedMs: number, reached: Shift): Evidence {
  const { offsetMs, rate, clocks } = setting;
  const driftMs = (rate - 1) * elapsedMs;
  const expected = { wallMs: offsetMs + driftMs, monotonicMs: Math.max(0, offsetMs) + driftMs };
  const toleranceMs = Math.round(TOLERANCE_MS + reached.uncertaintyMs + Math.abs(rate - 1) * RATE_DELAY_MS);
  const measured = { ...measure(reached, clocks), expectedMs: Math.round(expected.wallMs), toleranceMs };
  const isNear = (aMs: number, bMs: number): boolean => Math.abs(aMs - bMs) <= toleranceMs;
  const format = ({ wallMs, monotonicMs }: typeof expected): string =>
    `${Math.round(wallMs)} ms${clocks === 'wall' ? '' : ` (wall) and ${Math.round(monotonicMs)} ms (monotonic)`}`;
  const indeterminate = (reason: string): Evidence => ({ status: 'indeterminate', reason, measured });
  const isAsRequested =
    isNear(reached.wallMs, expected.wallMs) &&
    (clocks === 'wall' || isNear(reached.monotonicMs, expected.monotonicMs));
  const standsStill = isNear(reached.wallMs, 0);
  if (isNear(expected.wallMs, 0) || (standsStill && isAsRequested)) {
    return indeterminate(
      `a skew of ${measured.expectedMs} ms is too small to be seen with a tolerance of ${toleranceMs} ms: use a larger skew or a longer fault`,
    );
  }
  if (standsStill) {
    return indeterminate(
      `the clock of ${node} did not move by ${measured.expectedMs} ms: \`status\` must return the time that the node itself reads, ` +
        'and the node must read it from Node.js or, in a container, from the C library (Go and static programs do not); ' +
        'otherwise leave out the clock faults',
    );
  }
  if (!isAsRequested)
    return indeterminate(`expected a skew of ${format(expected)}, found ${format(reached)}`);
  const evidence = `the time that ${node} itself reports moved by ${format(reached)} against the host's`;
  return { status: 'installed', evidence, measured };
}

function measure({ wallMs, monotonicMs, uncertaintyMs }: Shift, clocks: ClockSetting['clocks']): Measured {
  return {
    wallOffsetMs: wallMs,
    ...(clocks === 'wall' ? {} : { monotonicOffsetMs: monotonicMs }),
    uncertaintyMs,
  };
}

function describe(node: string, { offsetMs, rate, clocks }: ClockSetting): string {
  const which = clocks === 'wall' ? 'wall clock' : 'clocks';
  if (rate !== 1) return `${which} of ${node} run${clocks === 'wall' ? 's' : ''} at ${rate} times the speed`;
  const seconds = `${Math.abs(offsetMs / 1000).toFixed(1)} s`;
  return `${which} of ${node} set ${seconds} ${offsetMs < 0 ? 'back' : 'ahead'}`;
}
