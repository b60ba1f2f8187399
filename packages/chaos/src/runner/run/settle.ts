// An application may still work off its jobs when the clients have stopped. The built-in workloads repeat their final reads
// until nothing is missing. A test's own checker gets the same time here, before the final reads that count.
import { pauseFor } from '../../util/pause-for.ts';
import type { Checker, ReportedResult } from '../checkers/checker.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import type { HistoryEvent } from '../history/event.ts';
import type { Recorder } from '../history/recorder.ts';
import { phaseOf } from '../compat/stored/phases.ts';
import { HistoryCheck } from '../verdict/history-check.ts';
import { builtInOptions } from '../workloads/built-in.ts';
import { CONVERGENCE_MS } from '../workloads/options.ts';
import type { Workload } from '../workloads/workload.ts';
import type { WorkloadRunner } from './workload-runner.ts';

const PAUSE_MS = 500;

interface SettleParts {
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly onWaiting: () => void;
}

/** Resolves once the checkers would accept the final reads, or have found no fewer violations for `convergenceMs`. */
export async function settle(
  { workload, clients, recorder, onWaiting }: SettleParts,
  signal: AbortSignal,
): Promise<void> {
  const { convergenceMs = CONVERGENCE_MS } = workload;
  // Waiting makes no history linearizable.
  const checkers = checkersOf(workload).filter(({ model }) => model === undefined);
  if (builtInOptions(workload) !== undefined || checkers.length === 0 || clients.listedFinals === 'none')
    return;
  onWaiting();
  let [fewest, end] = [Infinity, performance.now() + convergenceMs];
  while (performance.now() < end && !signal.aborted) {
    // A final operation that writes might take away what the checkers must see, and a long history is not in memory.
    if (clients.listedFinals === 'writes' || !recorder.isComplete)
      return await pauseFor(end - performance.now(), signal);
    const before = [...recorder.events];
    const preview: HistoryEvent[] = [];
    const unsubscribe = recorder.subscribe((event) => void preview.push(asFinal(event)));
    await clients.previewFinals(signal).finally(unsubscribe);
    const violations = signal.aborted ? 0 : await countViolations(checkers, [...before, ...preview]);
    if (violations === 0) return;
    if (violations < fewest) [fewest, end] = [violations, performance.now() + convergenceMs];
    await pauseFor(PAUSE_MS, signal);
  }
}

function asFinal(event: HistoryEvent): HistoryEvent {
  if (event.process === 'nemesis') return event;
  const { comparison: _, ...rest } = event;
  return { ...rest, final: true };
}

/** Infinite if a read failed. A checker that fails counts none, so that the real check reports its error. */
async function countViolations(
  checkers: readonly Checker<ReportedResult>[],
  events: readonly HistoryEvent[],
): Promise<number> {
  const finals = events.flatMap((event) =>
    event.process !== 'nemesis' && event.final === true ? [[event.process, event.type] as const] : [],
  );
  if ([...new Map(finals).values()].some((type) => type !== 'ok')) return Infinity;
  try {
    const check = new HistoryCheck(checkers);
    // A history that ends in the phase of the final reads would count as interrupted.
    for (const event of events) if (phaseOf(event) !== 'final reads') check.observe(event);
    return (await check.finish())
      .filter(({ verdict }) => verdict === 'invalid')
      .reduce(
        (all, { counts, violations }) => all + Math.max(1, counts?.['violations'] ?? violations.length),
        0,
      );
  } catch {
    return 0;
  }
}
