import type { FaultToPlay } from '../interface/fault-plan.ts';
import type { ActiveFault } from './injector.ts';

interface Step {
  readonly atMs: number;
  readonly fault: FaultToPlay;
  readonly what: 'start' | 'stop';
}

/** The starts and the ends of these faults, in their order. */
export function stepsOf(faults: readonly FaultToPlay[]): Step[] {
  return faults
    .flatMap((fault): Step[] => [
      { atMs: fault.startMs, fault, what: 'start' },
      { atMs: fault.stopMs, fault, what: 'stop' },
    ])
    .sort((a, b) => a.atMs - b.atMs || (a.what === 'stop' ? -1 : 1));
}

/**
 * The time at which a step is due. A slow step delays the later steps, but three things stay as planned: each fault's
 * length (counted from when it took effect), the quiet period before it, and its offset from the start of the faults
 * that it overlaps.
 */
export function dueMsOf(
  { atMs, fault, what }: Step,
  active: readonly ActiveFault[],
  quietUntilMs: number,
): number {
  const bounding = what === 'start' ? active : active.filter(({ planned }) => planned === fault);
  const delayed = bounding.map(({ planned, begunMs = 0 }) => begunMs + atMs - planned.startMs);
  return Math.max(atMs, what === 'start' ? quietUntilMs : 0, ...delayed);
}
