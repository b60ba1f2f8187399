// Builds the story of a run's first violation. The story lists, in chronological order, the operations that show the
// violation and what happened to the cluster meanwhile. Every event is a fact from the history, and the story does not
// claim that any of them is the cause.
import type { CheckerViolation } from '../checkers/checker.ts';
import { displayText } from '../history/display-text.ts';
import type { CheckReport, Results } from '../verdict/results.ts';
import type { FaultWindow, LogExcerpt, Story, StoryEvent } from './data.ts';
import { describeEnd, fromInjection, lateEffectOf } from './fault-display.ts';
import type { PairedHistory } from './pair.ts';
import { findOperations, findReadsOfLost, type Told } from './story-operations.ts';

type Notes = PairedHistory['notes'];

/**
 * A violation that consists of a single event, or of a loss of service, may be due to any earlier fault. Its story
 * includes at least this many of the preceding faults.
 */
const NEAREST_FAULTS = 2;

/**
 * Returns undefined unless the run is invalid and has a violation with a known time. `isWhole` says that `history` is
 * the complete history and not an excerpt.
 */
export function tellViolation(
  checks: readonly CheckReport[],
  results: Results,
  history: PairedHistory,
  isWhole = true,
): Story | undefined {
  if (results.verdict !== 'invalid') return undefined;
  // A stall comes before the violations that follow from it.
  const hasStall = history.notes.some(({ kind }) => kind === 'stall');
  for (const check of [...checks.filter(({ name }) => hasStall && name === 'liveness'), ...checks]) {
    const [violation] = check.verdict === 'invalid' ? check.violations : [];
    if (violation === undefined) continue;
    const moments = momentsOf(check, violation, results, history.notes);
    const stall = check.name === 'liveness' ? history.notes.find(({ kind }) => kind === 'stall') : undefined;
    const since = stall?.at ?? violation.period?.from;
    const { told, words } = findOperations(check, violation, history.operations, since);
    // An excerpt cannot tell which read was the last or the first.
    const reads = isWhole ? findReadsOfLost(check, told, history.operations) : [];
    const evidence = [...[...reads, ...told].map(toEvent), ...moments];
    if (!evidence.some(({ isEvidence }) => isEvidence)) continue;
    const to = Math.max(...evidence.map(({ time }) => time));
    const first = Math.min(since ?? to, ...told.map(({ operation }) => operation.invoke.time));
    const faults = faultsOf(results, first, to, evidence.length === 1 || check.name === 'liveness');
    const from = evidence.length === 1 ? Math.min(first, faults.at(-1)?.from ?? first) : first;
    const begin = Math.min(first, faults[0]?.from ?? first);
    const others = [
      ...faults.flatMap((fault) => faultEvents(fault, to)),
      ...noteEvents(history.notes, begin, to).filter(
        (event) => !moments.some(({ time, kind }) => time === event.time && kind === event.kind),
      ),
    ];
    const events = [...others, ...evidence].sort((a, b) => a.time - b.time);
    const { sentence, key } = violation;
    return { sentence, from, to, events, words, key, ...remarkOnFaults(told, faults) };
  }
  return undefined;
}

/**
 * An operation is placed at the time of its answer. An operation without an answer is placed at its invocation, since
 * it may have taken effect at any time from then on.
 */
function toEvent({ operation: { invoke, completion }, isEvidence, remark }: Told): StoryEvent {
  const time = completion === undefined || completion.type === 'info' ? invoke.time : completion.time;
  return { time, kind: 'operation', index: invoke.index, text: remark ?? '', isEvidence };
}

/** The events that show a violation which names no operations, such as a crash or a stall. */
function momentsOf(
  { name }: CheckReport,
  { period, sentence }: CheckerViolation,
  { crashes = [] }: Results,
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
    default:
      return moment('finding', period?.to, sentence);
  }
}

/**
 * The faults that were active between two times or, if there were none, the last fault before them. With `looksBack`,
 * the last few faults are always included.
 */
function faultsOf({ faults }: Results, from: number, to: number, looksBack: boolean): FaultWindow[] {
  const begun = faults.windows
    .map(fromInjection)
    .filter((fault) => fault.status !== 'skipped' && fault.from <= to)
    .sort((a, b) => a.from - b.from);
  const during = begun.filter((fault) => (fault.to ?? Infinity) >= from);
  const nearest = looksBack ? NEAREST_FAULTS : during.length === 0 ? 1 : 0;
  return begun.filter((fault, position) => during.includes(fault) || position >= begun.length - nearest);
}

function faultEvents(fault: FaultWindow, until: number): StoryEvent[] {
  const description = displayText(fault.description);
  const event = (kind: StoryEvent['kind'], time: number, text: string): StoryEvent => ({
    time,
    kind,
    text,
    isEvidence: false,
  });
  const start = fault.status === 'installed' ? description : `${description} (no effect was seen)`;
  return [
    { ...event('fault', fault.from, start), ...lateEffectOf(fault) },
    ...(fault.steps ?? []).map((step) => event('step', step.time, step.description)),
    ...(fault.to === null ? [] : [event('heal', fault.to, describeEnd({ ...fault, description }))]),
  ].filter(({ time }) => time <= until);
}

/**
 * Adds a remark if no fault was active during the write. A fault between the write and the read looks like the cause,
 * although the write may have been lost before that fault.
 */
function remarkOnFaults(told: readonly Told[], faults: readonly FaultWindow[]): { remark?: string } {
  const named = told.filter(({ isEvidence }) => isEvidence).map(({ operation }) => operation);
  const [write, other] = named.filter(({ invoke }) => invoke.value !== null);
  if (write?.completion?.type !== 'ok' || other !== undefined || write !== named[0] || named.length < 2)
    return {};
  const [invoked, acknowledged] = [write.invoke.time, write.completion.time];
  if (
    faults.length === 0 ||
    faults.some(({ from, to }) => from <= acknowledged && (to ?? Infinity) >= invoked)
  )
    return {};
  const listed = faults.length === 1 ? 'The fault listed' : 'The faults listed';
  const when = faults.every(({ from }) => from > acknowledged)
    ? 'came between the write and the violation'
    : 'had ended before the write or came after it';
  return {
    remark: `No fault was active during the write. ${listed} ${when}, and may not be the cause. "seaworthy-chaos shrink" finds out which faults are needed.`,
  };
}

/** Extends the story of a stall with the last line that each stalled service had logged when the runner gave up. */
export function withLastLogLines(story: Story, notes: Notes, logs: readonly LogExcerpt[]): Story {
  const stalled = notes.find(({ kind, time }) => kind === 'stall' && time === story.to)?.nodes ?? [];
  const lastLines = logs.flatMap(({ node, lines }): StoryEvent[] => {
    if (!stalled.includes(node)) return [];
    const [time, line] = lines.findLast(([stamp]) => stamp !== null && stamp <= story.to) ?? [];
    if (typeof time !== 'number' || typeof line !== 'string') return [];
    return [{ time, kind: 'log', text: `${node}: ${line}`, isEvidence: false }];
  });
  return { ...story, events: [...lastLines, ...story.events].sort((a, b) => a.time - b.time) };
}

/** The events for the leader at the beginning of the story, and for every later change of leader and every exit. */
function noteEvents(notes: Notes, from: number, to: number): StoryEvent[] {
  const leaderBefore = notes.findLast(({ kind, time }) => kind === 'leader' && time < from);
  const staleBefore = notes.findLast(({ kind, time, at = time }) => kind === 'stale-leader' && at < from);
  return notes.flatMap((note): StoryEvent[] => {
    const { kind, at, description } = note;
    const time = at ?? note.time;
    if (kind === 'stale-leader' && time <= to && (time >= from || note === staleBefore))
      return [{ time, kind: 'finding', text: description, isEvidence: false }];
    if (kind !== 'leader' && kind !== 'crash' && kind !== 'exit') return [];
    if (note !== leaderBefore && (time < from || time > to)) return [];
    return [{ time, kind, text: displayText(description), isEvidence: false }];
  });
}
