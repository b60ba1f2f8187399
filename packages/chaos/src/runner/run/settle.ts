// An application may still work off its jobs when the clients have stopped. The built-in workloads repeat their final reads
// until nothing is missing. For a test's own checker the runner does that here. A checker may keep state outside its calls,
// so it is called only once if it accepts the first final reads.
import { pauseFor } from '../../util/pause-for.ts';
import { checkersOf } from '../checkers/checkers-of.ts';
import { isCheckedApart, type HistoryEvent, type OperationEvent } from '../history/event.ts';
import type { ReasonCode } from '../history/reason.ts';
import type { Recorder } from '../history/recorder.ts';
import type { HistoryCheck } from '../verdict/history-check.ts';
import { canonical } from '../view/comparison.ts';
import { builtInOptions } from '../workloads/built-in.ts';
import { CONVERGENCE_MS } from '../workloads/options.ts';
import type { Workload } from '../workloads/workload.ts';
import { EarlyCheck } from './early-check.ts';
import type { ComparedNodes, WorkloadRunner } from './workload-runner.ts';

const PAUSE_MS = 500;
/** The share by which a wait that may be needless is allowed to prolong a run. */
const WAIT_SHARE = 0.25;

interface SettleParts {
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly compared: ComparedNodes | undefined;
  readonly onWaiting: () => void;
  readonly report: (code: ReasonCode, message: string) => void;
  readonly signal: AbortSignal;
}

/** Performs the final operations, again if the system needs time to settle. */
export async function settleAndRead(parts: SettleParts): Promise<void> {
  const unread = await readWhenSettled(parts);
  if (unread > 0 && !parts.signal.aborted)
    parts.report(
      'not_recovered',
      `${unread} ${unread === 1 ? 'key' : 'keys'} could not be read at the end, after all faults were repaired`,
    );
}

/** Returns how many of the last final operations did not succeed. */
async function readWhenSettled(parts: SettleParts): Promise<number> {
  const { workload, clients, recorder, check } = parts;
  const { convergenceMs = CONVERGENCE_MS } = workload;
  // Waiting makes no history linearizable.
  const mayHelp = builtInOptions(workload) === undefined && check.withoutModel().length > 0;
  const finals = mayHelp ? clients.listedFinals : 'none';
  if (finals === 'none') return await performFinals(parts);
  const mayWait =
    workload.convergenceMs !== undefined ||
    convergenceMs <= (WAIT_SHARE * recorder.now()) / 1e6 ||
    // A model would refuse the joined answers of a drain.
    checkersOf(workload).some(({ model }) => model !== undefined);
  // Only a history that is in memory can be checked again.
  if (!recorder.isComplete || (finals === 'writes' && mayWait)) {
    await wait(parts, convergenceMs);
    return await performFinals(parts);
  }
  const early = new EarlyCheck(check, recorder, parts.signal);
  return await (finals === 'reads' ? repeatReads : repeatWrites)(parts, early, convergenceMs);
}

/** Ends once the checkers accept the final reads, or have found no fewer violations for `convergenceMs`. */
async function repeatReads(parts: SettleParts, early: EarlyCheck, convergenceMs: number): Promise<number> {
  const { recorder, signal } = parts;
  let [fewest, end] = [Infinity, performance.now() + convergenceMs];
  const round = { unread: 0, isLast: false };
  while (!round.isLast)
    await recorder.revise(async (held) => {
      round.unread = await performFinals(parts);
      const violations = round.unread > 0 ? Infinity : await early.countViolations(held);
      if (violations < fewest) [fewest, end] = [violations, performance.now() + convergenceMs];
      if (violations > 0) await wait(parts, PAUSE_MS);
      round.isLast = violations === 0 || performance.now() >= end || signal.aborted;
      return round.isLast ? undefined : supersede;
    });
  return round.unread;
}

/**
 * For final operations that are not known to be reads, and so may take away what they return, as a drain does. If the checkers
 * reject them, an immediate repetition shows whether they do, and a last one follows after `convergenceMs`.
 */
async function repeatWrites(parts: SettleParts, early: EarlyCheck, convergenceMs: number): Promise<number> {
  const { recorder, signal } = parts;
  let unread = 0;
  // A list of pending jobs that a quick worker empties would look like a drain.
  await wait(parts, 2 * PAUSE_MS);
  await recorder.revise(async (held) => {
    unread = await performFinals(parts);
    if (unread > 0 || (await early.countViolations(held)) === 0) return undefined;
    const repeat = async (): Promise<readonly HistoryEvent[]> => {
      const from = held.length;
      unread = await performFinals(parts);
      return held.slice(from);
    };
    const [first, second] = [held.slice(), await repeat()];
    await wait(parts, convergenceMs);
    const last = await repeat();
    const counted = signal.aborted ? 'first' : chooseRounds(first, second, last);
    if (counted === 'none')
      parts.report(
        'unsettled',
        'the final operations took data away while the system was still at work; set convergenceMs',
      );
    const kept = new Set(counted === 'first' ? first : last);
    const taken = counted === 'joined' ? [...first, ...second].filter(isAnswer) : [];
    return (event) => (kept.has(event) ? withTaken(event, taken) : supersede(event));
  });
  return unread;
}

function performFinals({ clients, compared, signal }: SettleParts): Promise<number> {
  return clients.finalReads(signal, compared);
}

async function wait({ onWaiting, signal }: SettleParts, milliseconds: number): Promise<void> {
  onWaiting();
  await pauseFor(milliseconds, signal);
}

/** An event of final operations that are repeated, as that of a read which the runner made for itself. */
function supersede(event: HistoryEvent): HistoryEvent {
  if (event.process === 'nemesis' || isCheckedApart(event)) return event;
  const { final: _, ...rest } = event;
  return { ...rest, comparison: 'early' };
}

function isAnswer(event: HistoryEvent): event is OperationEvent {
  return event.type === 'ok' && event.final === true && !isCheckedApart(event);
}

/** Which of three rounds of final operations have what one round at the time of the last would have returned. */
function chooseRounds(...rounds: (readonly HistoryEvent[])[]): 'first' | 'last' | 'joined' | 'none' {
  const answers = rounds.map((round) => round.filter(isAnswer).map(({ value }) => value));
  const [first = '', second = '', last = ''] = answers.map(canonical);
  if (first === second) return 'last';
  if (answers.flat().every((value) => Array.isArray(value ?? []))) {
    const [before = [], after = []] = answers.map((values) =>
      values.flatMap((value) => value ?? []).map(canonical),
    );
    const remaining = new Set(after);
    if (before.every((element) => remaining.has(element))) return 'last';
    if (after.length < before.length && !before.some((element) => remaining.has(element))) return 'joined';
  }
  // The first round has taken everything, and nothing has come since.
  return second === last && second.length < first.length ? 'first' : 'none';
}

/** The answer of a drain, preceded by what earlier calls of it have `taken`. */
function withTaken(event: HistoryEvent, taken: readonly OperationEvent[]): HistoryEvent {
  if (!isAnswer(event)) return event;
  const earlier = taken.filter(({ f, key }) => f === event.f && key === event.key);
  return earlier.length === 0
    ? event
    : { ...event, value: [...earlier, event].flatMap(({ value }) => value ?? []) };
}
