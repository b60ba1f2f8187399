// Tells the first violation of a run in the order of time: the operations that show it, and what happened to the cluster
// meanwhile. Every event is a fact of the history. None is said to be the cause.
import type { CheckerViolation } from '../checkers/checker.ts';
import { stepsOfFault } from '../compat/stored/sequence-steps.ts';
import { displayText } from '../history/display-text.ts';
import type { CheckReport, Results } from '../verdict/results.ts';
import type { FaultWindow, Story, StoryEvent } from './data.ts';
import type { PairedHistory } from './pair.ts';
import { findOperations, type Told } from './story-operations.ts';

type Notes = PairedHistory['notes'];

/** A single moment or a loss of service may be due to any fault before it, and is told with at least this number of them. */
const NEAREST_FAULTS = 2;

/** Undefined unless the run is invalid and a violation has a place in time. */
export function tellViolation(
  checks: readonly CheckReport[],
  results: Results,
  history: PairedHistory,
): Story | undefined {
  if (results.verdict !== 'invalid') return undefined;
  for (const check of checks) {
    const [violation] = check.verdict === 'invalid' ? check.violations : [];
    if (violation === undefined) continue;
    const moments = momentsOf(check, violation, results, history.notes);
    const stall = check.name === 'liveness' ? history.notes.find(({ kind }) => kind === 'stall') : undefined;
    const since = stall?.at ?? violation.period?.from;
    const { told, words } = findOperations(check, violation, history.operations, since);
    const evidence = [...told.map(toEvent), ...moments];
    if (!evidence.some(({ isEvidence }) => isEvidence)) continue;
    const to = Math.max(...evidence.map(({ time }) => time));
    const first = Math.min(since ?? to, ...told.map(({ operation }) => operation.invoke.time));
    const faults = faultsOf(results, first, to, evidence.length === 1 || check.name === 'liveness');
    const from = evidence.length === 1 ? Math.min(first, faults.at(-1)?.from ?? first) : first;
    const begin = Math.min(first, faults[0]?.from ?? first);
    const others = [
      ...faults.flatMap((fault) => faultEvents(fault, evidence, to)),
      ...noteEvents(history.notes, begin, to).filter(
        (event) => !moments.some(({ time, kind }) => time === event.time && kind === event.kind),
      ),
    ];
    const events = [...others, ...evidence].sort((a, b) => a.time - b.time);
    return { sentence: violation.sentence, from, to, events, words };
  }
  return undefined;
}

/** An operation stands at its answer. One without an answer may have taken effect at any time from its invocation on. */
function toEvent({ operation: { invoke, completion }, isEvidence, remark }: Told): StoryEvent {
  const time = completion === undefined || completion.type === 'info' ? invoke.time : completion.time;
  return { time, kind: 'operation', index: invoke.index, text: remark ?? '', isEvidence };
}

/** What shows a violation that names no operations. */
function momentsOf(
  { name }: CheckReport,
  { period, sentence }: CheckerViolation,
  { crashes = [], invariants }: Results,
  notes: Notes,
): StoryEvent[] {
  const moment = (kind: StoryEvent['kind'], time: number | undefined, text = ''): StoryEvent[] =>
    time === undefined ? [] : [{ time, kind, text, isEvidence: true }];
  const note = (kind: string): Notes[number] | undefined => notes.find((one) => one.kind === kind);
  switch (name) {
    case 'crashes': {
      const crash = crashes.find(({ isAtStart }) => !isAtStart);
      return moment('crash', crash?.time, crash?.description);
    }
    case 'liveness':
      return moment('finding', note('stall')?.time, note('stall')?.description);
    case 'protocol':
      return moment('finding', note('protocol')?.time, note('protocol')?.description);
    case 'invariants':
      return moment('finding', invariants.violations[0]?.time, invariants.violations[0]?.sentence);
    default:
      return moment('finding', period?.to, sentence);
  }
}

/** The faults in force between two moments, or else the last one before. `looksBack`: at least the last few. */
function faultsOf({ faults }: Results, from: number, to: number, looksBack: boolean): FaultWindow[] {
  const begun = faults.windows
    .filter((fault) => fault.status !== 'skipped' && injectedAt(fault) <= to)
    .sort((a, b) => a.from - b.from);
  const during = begun.filter((fault) => (fault.to ?? Infinity) >= from);
  const nearest = looksBack ? NEAREST_FAULTS : during.length === 0 ? 1 : 0;
  return begun.filter((fault, position) => during.includes(fault) || position >= begun.length - nearest);
}

/** A fault is recorded once it is in force, but nodes may feel it while it is being injected. */
function injectedAt({ from, measured }: FaultWindow): number {
  return from - Number(measured?.['injectMs'] ?? 0) * 1e6;
}

function faultEvents(fault: FaultWindow, evidence: readonly StoryEvent[], until: number): StoryEvent[] {
  const text = displayText(fault.description);
  const event = (kind: StoryEvent['kind'], time: number, words: string): StoryEvent => ({
    time,
    kind,
    text: words,
    isEvidence: false,
  });
  const start = fault.status === 'installed' ? text : `${text} (no effect was seen)`;
  // What happened during the injection must not seem to precede the fault.
  const isMet = evidence.some(({ time }) => time >= injectedAt(fault) && time < fault.from);
  return [
    isMet
      ? event('fault', injectedAt(fault), `${start} (the injection begins)`)
      : event('fault', fault.from, start),
    ...stepsOfFault(fault).map(({ time, description }) => event('step', time, description)),
    ...(fault.to === null ? [] : [event('heal', fault.to, text)]),
  ].filter(({ time }) => time <= until);
}

/** Who led at the beginning, and every change of leader and every exit from then on. */
function noteEvents(notes: Notes, from: number, to: number): StoryEvent[] {
  const leaderBefore = notes.findLast(({ kind, time }) => kind === 'leader' && time < from);
  return notes.flatMap((note): StoryEvent[] => {
    const { kind, at, description } = note;
    const time = at ?? note.time;
    if (kind !== 'leader' && kind !== 'crash' && kind !== 'exit') return [];
    if (note !== leaderBefore && (time < from || time > to)) return [];
    return [{ time, kind, text: displayText(description), isEvidence: false }];
  });
}
