import { ChaosError, messageOf } from '../../../../errors.ts';
import type { RuntimeClockReading } from '../../../environment/controls/clock/runtime-caveat.ts';
import type { ClockReading, ClockSetting, Environment } from '../../../environment/environment.ts';
import type { Fault, FaultState, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence, type Measured } from '../../interface/injection.ts';
import { lacking } from '../../interface/lacking.ts';
import { targetsOf } from '../../interface/nodes.ts';
import { chooseClock, clockTargetsOf, whyClockIsFixed } from './clock-coverage.ts';

export interface ClockPlan extends TargetPlan {
  readonly setting: ClockSetting;
}

export interface ClockState extends FaultState {
  readonly node: string;
  readonly setting: ClockSetting;
  before?: ClockReading | undefined;
  /** Why the last reading failed. */
  failure?: unknown;
  sinceMs?: number;
  atStart?: Evidence;
}

/** Longer than the usual leases and timeouts. */
export const CLOCK_JUMP_MS = 120_000;

/**
 * A long jump lands at a time that the node has never seen. After this short step, the node lives through the same
 * seconds again, and so repeats any id or time stamp that it derives from them. The fault must last as long as the step.
 */
export const STEP_BACK = { clocks: 'wall', offsetMs: -2000 } as const;

/** A reading may be slow or fail on a busy computer. */
const ATTEMPTS = 3;
/** How far a clock may be from its setting, besides the uncertainty of the readings. */
const TOLERANCE_MS = 100;
/** A node applies a new rate within this time. */
const RATE_DELAY_MS = 200;

/**
 * The common part of the clock faults. They set a node's clocks, and use the node's own readings to measure how far
 * these clocks moved relative to the host's.
 */
export const CLOCK_FAULT = {
  effects: ['moves-clocks'],
  occupies: ['clock'],
  facilities: ['clock'],
  unsupported: async (environment) =>
    lacking(environment, 'clock-wall') ?? whyNoTarget(environment) ?? (await whyUnreadable(environment)),
  adapt: (plan, environment): ClockPlan =>
    environment.system.clocks === 'wall-and-monotonic' &&
    lacking(environment, 'clock-monotonic') === undefined
      ? plan
      : { ...plan, setting: { ...plan.setting, clocks: 'wall' } },
  prepare: async ({ target, setting }, context): Promise<ClockState> => {
    const reason = setting.clocks === 'wall' ? undefined : lacking(context.environment, 'clock-monotonic');
    if (reason !== undefined) throw new ChaosError('fault_unsupported', reason);
    const { node, note } = await chooseClock(target, context);
    return { node, nodes: [node], description: `${describe(node, setting)}${note}`, setting };
  },
  start: async (state, context) => {
    const { environment } = context;
    state.before = (await read(state, environment)) ?? (await read(state, environment));
    state.sinceMs = performance.now();
    await environment.setClock(state.node, state.setting);
    context.begins();
    state.atStart = await verify(state, environment);
  },
  // Measure again at the end: a drift needs time to show, and a node that was too busy may answer now.
  evidence: async (state, { environment }): Promise<Evidence> =>
    state.atStart?.status === 'installed' && state.setting.rate === 1
      ? state.atStart
      : await verify(state, environment),
  stop: ({ node }, { environment }) => environment.resetClock(node),
  leftOver: async ({ node }, { environment }) => {
    const after = await environment.readClock(node).catch(() => undefined);
    if (after === undefined || Math.abs(after.wallOffsetMs) <= 50 + after.uncertaintyMs) return undefined;
    return `the wall clock of ${node} is still ${after.wallOffsetMs} ms from the host's`;
  },
} satisfies Omit<Fault<ClockPlan, ClockState>, 'name' | 'plan'>;

/** The only clocks that can be set may be those of nodes that faults must spare. */
function whyNoTarget(environment: Environment): string | undefined {
  const reasons = targetsOf(environment).map((node) => whyClockIsFixed(environment, node));
  return reasons.includes(undefined) ? undefined : reasons[0];
}

/**
 * Returns the reason why the nodes' clocks cannot be read, if there is one. Without such a reading, a clock fault
 * cannot be confirmed.
 */
async function whyUnreadable(environment: Environment): Promise<string | undefined> {
  for (const reading of await Promise.allSettled(
    clockTargetsOf(environment).map((node) => environment.readClock(node)),
  )) {
    const cause: unknown = reading.status === 'rejected' ? reading.reason : undefined;
    if (cause instanceof ChaosError && cause.code === 'fault_unsupported') return cause.message;
  }
  return undefined;
}

function read(state: ClockState, environment: Environment): Promise<ClockReading | undefined> {
  return environment.readClock(state.node).catch((cause: unknown) => void (state.failure = cause));
}

async function verify(state: ClockState, environment: Environment): Promise<Evidence> {
  const { node, setting, before, sinceMs = 0 } = state;
  let seen: Evidence | undefined;
  for (
    let attempt = 0;
    before !== undefined && attempt < ATTEMPTS && seen?.status !== 'installed';
    attempt++
  ) {
    const now = await read(state, environment);
    if (now !== undefined) seen = judge(node, setting, performance.now() - sinceMs, difference(before, now));
  }
  return seen ?? indeterminate(`the clock of ${node} could not be read: ${messageOf(state.failure)}`);
}

interface Shift {
  readonly wallMs: number;
  readonly monotonicMs: number;
  readonly uncertaintyMs: number;
  readonly source: ClockReading['source'];
  readonly caveat: string | undefined;
}

function difference(before: ClockReading, now: RuntimeClockReading): Shift {
  return {
    wallMs: now.wallOffsetMs - before.wallOffsetMs,
    monotonicMs: now.monotonicOffsetMs - before.monotonicOffsetMs,
    uncertaintyMs: now.uncertaintyMs + before.uncertaintyMs,
    source: now.source,
    caveat: now.caveat,
  };
}

/**
 * The fault counts as installed if, `elapsedMs` after the setting was made, the clocks have moved as requested and by
 * more than the measurement error.
 */
function judge(node: string, setting: ClockSetting, elapsedMs: number, reached: Shift): Evidence {
  const { offsetMs, rate, clocks } = setting;
  const driftMs = (rate - 1) * elapsedMs;
  const expected = { wallMs: offsetMs + driftMs, monotonicMs: Math.max(0, offsetMs) + driftMs };
  const toleranceMs = Math.round(TOLERANCE_MS + reached.uncertaintyMs + Math.abs(rate - 1) * RATE_DELAY_MS);
  const measured = { ...measure(reached, clocks), expectedMs: Math.round(expected.wallMs), toleranceMs };
  const isNear = (aMs: number, bMs: number): boolean => Math.abs(aMs - bMs) <= toleranceMs;
  // A busy node applies a new rate late, and its monotonic clock does not catch up. So half of the drift is enough.
  const isReached = (foundMs: number, expectedMs: number): boolean =>
    Math.abs(foundMs - (expectedMs - driftMs / 4)) <= toleranceMs + Math.abs(driftMs) / 4;
  const format = ({ wallMs, monotonicMs }: typeof expected): string =>
    `${Math.round(wallMs)} ms${clocks === 'wall' ? '' : ` (wall) and ${Math.round(monotonicMs)} ms (monotonic)`}`;
  const unproven = (reason: string): Evidence => indeterminate(reason, measured);
  const isAsRequested =
    isNear(reached.wallMs, expected.wallMs) &&
    (clocks === 'wall' || isReached(reached.monotonicMs, expected.monotonicMs));
  const standsStill = isNear(reached.wallMs, 0);
  if (isNear(expected.wallMs, 0) || (standsStill && isAsRequested)) {
    return unproven(
      `a skew of ${measured.expectedMs} ms is too small to be seen with a tolerance of ${toleranceMs} ms: use a larger skew or a longer fault`,
    );
  }
  if (standsStill && reached.source === 'libfaketime')
    return unproven(`no process of ${node} asked the C library for the time of day during the fault`);
  const caveat = reached.caveat === undefined ? '' : `; ${reached.caveat}`;
  if (standsStill && caveat !== '')
    return unproven(`the time that ${node} reports did not move by ${measured.expectedMs} ms${caveat}`);
  if (standsStill) {
    return unproven(
      `the clock of ${node} did not move by ${measured.expectedMs} ms: \`status\` must return the time that the node itself reads, ` +
        'and the node must read it from Node.js or the C library (Go and static programs do not); ' +
        'otherwise leave out the clock faults',
    );
  }
  if (!isAsRequested) return unproven(`expected a skew of ${format(expected)}, found ${format(reached)}`);
  const evidence =
    reached.source !== undefined
      ? `a process of ${node} applied an offset of ${format(reached)} from ${reached.source}${caveat}`
      : `the time that ${node} itself reports moved by ${format(reached)} relative to the host's clock`;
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
  if (rate !== 1)
    return `${which} of ${node} run${clocks === 'wall' ? 's' : ''} at ${rate} times the normal speed`;
  const seconds = `${Math.abs(offsetMs / 1000).toFixed(1)} s`;
  return `${which} of ${node} set ${seconds} ${offsetMs < 0 ? 'back' : 'ahead'}`;
}
