// The faults of the nodes, for the runner's own nemesis.
import { SeededRandom } from '@seaworthy/core/testing';

import type { HistoryEvent } from '../../../packages/chaos/src/runner/history/event.ts';
import { shuffle } from '../../../packages/chaos/src/runner/nemesis/interface/shuffle.ts';
import type { FaultAction, PlannedFault } from '../../../packages/chaos/src/runner/nemesis/planned-faults.ts';

/** Longer than an election takes. */
const FAULT_MS = 2_500;
const PAUSE_MS = 1_500;

/** Plans rounds of faults until the time is used up. The faults of the leader come first, so a short run has them all. */
export function planNodeFaults(seed: number, durationMs: number): PlannedFault[] {
  const random = new SeededRandom(seed ^ 0x6e6f);
  const count = Math.floor(durationMs / (PAUSE_MS + FAULT_MS));
  const aimed = (
    prefer: 'leader' | 'follower',
    partition: 'partition-leader' | 'partition-one',
  ): FaultAction[] =>
    shuffle(['kill', 'pause', partition] as const, random).map((kind) => ({
      kind,
      target: { prefer, draw: random.fraction() },
    }));
  const actions: FaultAction[] = [];
  while (actions.length < count)
    actions.push(...aimed('leader', 'partition-leader'), ...aimed('follower', 'partition-one'));
  return actions.slice(0, count).map((action, at) => {
    const startMs = PAUSE_MS + at * (PAUSE_MS + FAULT_MS);
    return { id: `f${at + 1}`, startMs, stopMs: startMs + FAULT_MS, action };
  });
}

/** The runner demands that each kind takes effect, but lets it hit a follower if no leader is known. */
export function findSparedLeader(history: readonly HistoryEvent[]): string[] {
  const hits = history.flatMap((event) =>
    event.process === 'nemesis' && 'status' in event.value && event.value.status === 'installed'
      ? event.value
      : [],
  );
  return ['kill', 'pause']
    .filter(
      (wanted) =>
        !hits.some(({ kind, description }) => kind === wanted && description.includes('(the leader)')),
    )
    .map((kind) => `no fault of the kind ${kind} has hit the leader`);
}
