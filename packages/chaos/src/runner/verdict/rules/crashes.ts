import type { CheckerResult } from '../../checkers/checker.ts';
import type { NemesisEvent } from '../../history/event.ts';
import { phaseOf } from '../../compat/stored/phases.ts';
import { noteOf } from '../../history/run-notes.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { Crash } from '../results.ts';

/** The exits and restarts of nodes that the runner did not cause, in their order. */
export function findCrashes(
  events: readonly NemesisEvent[],
  kind: 'crash' | 'exit' | 'protocol' = 'crash',
): Crash[] {
  const mainAt = events.find((event) => phaseOf(event) === 'main')?.time ?? Infinity;
  const crashes = events.flatMap((event) => {
    const note = noteOf(event);
    if (note?.kind !== kind) return [];
    const { node = '', description, log = [], at: time = event.time } = note;
    return [{ node, description, log, time, isAtStart: time < mainAt }];
  });
  return crashes.sort((a, b) => a.time - b.time);
}

export function describeCrash({ description, time, isAtStart }: Crash): string {
  return `${description}, ${isAtStart ? 'while the cluster started' : `${formatDuration(time / 1e6)} into the run`}`;
}

/** A service that exits until its peers are up is usual, and no fault has been injected by then. */
export function judgeCrashes(crashes: readonly Crash[]): CheckerResult {
  const violations = crashes
    .filter(({ isAtStart }) => !isAtStart)
    .map((crash) => ({ sentence: `${describeCrash(crash)}.` }));
  return { verdict: violations.length > 0 ? 'invalid' : 'valid', violations };
}
