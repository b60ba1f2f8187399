import { vi } from 'vitest';

import type { FaultAction, PlannedFault } from '../planned-faults.ts';
import type { Environment } from '../../environment/environment.ts';
import type { FaultRecord, NoteRecord } from '../../history/event.ts';
import { FAULTS } from '../faults/index.ts';
import { toPlay, type ScheduledFault } from '../interface/fault-plan.ts';
import type { FaultContext } from '../interface/fault.ts';
import type { FaultSink } from '../playing/injector.ts';
import { playPlan, type PlayerOptions } from '../playing/play-plan.ts';
import type { ScriptedEnvironment } from './scripted-environment.test.support.ts';

export interface Line {
  readonly f: 'start' | 'stop' | 'note';
  readonly atMs: number;
  readonly value: FaultRecord | NoteRecord;
}

/** Runs a plan in virtual time. */
export async function play(
  environment: ScriptedEnvironment,
  plan: readonly (PlannedFault | ScheduledFault)[],
  during: (nowMs: number) => void = () => undefined,
  controller = new AbortController(),
  /** How much virtual time passes after the start or the stop of a fault is recorded. */
  takesMs: (f: Line['f'], fault: FaultRecord) => number = () => 0,
  more: Partial<PlayerOptions> = {},
): Promise<{ lines: Line[]; outcome: unknown }> {
  let nowMs = 0;
  const lines: Line[] = [];
  const put =
    (f: Line['f']) =>
    (value: FaultRecord | NoteRecord): void => {
      lines.push({ f, atMs: nowMs, value });
      if (f !== 'note') nowMs += takesMs(f, value as FaultRecord);
    };
  const sink: FaultSink = { startFault: put('start'), stopFault: put('stop'), note: put('note') };
  // A drift is measured against this clock.
  const realNow = performance.now.bind(performance);
  const now = vi.spyOn(performance, 'now').mockImplementation(() => realNow() + nowMs);
  const outcome = await playPlan({
    environment,
    plan: { faults: plan.map(toPlay), named: [] },
    faults: FAULTS.map(({ fault }) => fault),
    sink,
    signal: controller.signal,
    ...more,
    elapsedMs: () => nowMs,
    wait: (milliseconds) => {
      during(nowMs);
      nowMs += milliseconds;
      return Promise.resolve();
    },
  }).catch((error: unknown) => error);
  now.mockRestore();
  return { lines, outcome };
}

/** One fault of three seconds. */
export const one = (action: FaultAction): PlannedFault[] => [
  { id: 'f1', startMs: 1000, stopMs: 4000, action },
];
export const LEADER = { prefer: 'leader', draw: 0.5 } as const;

/** The context of a fault that a test calls step by step, and that hits `node`. */
export function contextOf(environment: Environment, node: string): FaultContext {
  return {
    id: 'f1',
    environment,
    signal: new AbortController().signal,
    choose: () => Promise.resolve({ node, note: '' }),
    begins: () => undefined,
    overlapped: () => false,
    wait: () => Promise.resolve(),
  };
}
