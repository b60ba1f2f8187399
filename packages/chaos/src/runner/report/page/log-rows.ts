import type { LogExcerpt, StoryEvent } from '../data.ts';
import { describeEnd, lateEffectOf } from '../fault-display.ts';
import { findWord } from '../find-word.ts';
import * as format from './format.ts';
import type { Model } from './model.ts';
import { describeEvent } from './story-text.ts';

/** The number of lines that are shown before and after a match. */
const CONTEXT_LINES = 3;

/**
 * A row in the list of logs. It is a line of a node's log, a line that is shown as context for a match, a marker for an
 * omitted part of a log, or an event of the history.
 */
export interface LogRow {
  readonly kind: 'line' | 'context' | 'gap' | 'event' | 'evidence';
  readonly time: number;
  /** Equal to `time`, except for a gap, where it is the time at which the gap ends. */
  readonly until: number;
  /** The node, or the kind of event. */
  readonly source: string;
  readonly text: string;
}

export interface Query {
  readonly text: string;
  /** Set for a key or a value, which must match as a whole word. Other text matches anywhere, ignoring case. */
  readonly isWord: boolean;
  /** Set if the word counts only where it follows "key". */
  readonly isNamedKey?: boolean;
}

/**
 * A numeric key could be confused with a term, an index or a value. If the log ever labels that number as a key, the
 * query therefore matches only such labelled occurrences.
 */
export function queryForKey(key: string, rows: readonly LogRow[]): Query {
  const named = { text: key, isWord: true, isNamedKey: true };
  const isNamedKey =
    /^\d+$/.test(key) && rows.some(({ kind, text }) => kind === 'line' && findMatch(text, named) >= 0);
  return { ...named, isNamedKey };
}

export function hasTimes({ lines }: LogExcerpt): boolean {
  return typeof lines[0]?.[0] === 'number';
}

export function rowsOfLog({ node, lines }: LogExcerpt): LogRow[] {
  return lines.map(([stamp, content]): LogRow => {
    const time = stamp ?? 0;
    if (typeof content === 'string')
      return { kind: 'line', time, until: time, source: node, text: format.logLine(content) };
    const until = content.until === null ? '' : `, up to ${format.moment(content.until)}`;
    const text = `${format.plural(content.bytes, 'byte')} left out${until}`;
    return { kind: 'gap', time, until: content.until ?? 0, source: node, text };
  });
}

/** The lines of all logs with stamps and the events of the history, in order of time. */
export function mergeRows(model: Model): LogRow[] {
  const lines = model.data.logExcerpts.filter(hasTimes).flatMap(rowsOfLog);
  const events = eventsOf(model).map((event): LogRow => {
    const { label, text, detail } = describeEvent(model, event);
    const { time, isEvidence } = event;
    const kind = isEvidence ? 'evidence' : 'event';
    return { kind, time, until: time, source: label, text: detail === '' ? text : `${text} (${detail})` };
  });
  // Lines come before events with the same time, because such a line was already in its log when the event was
  // recorded.
  return [...lines, ...events].sort((a, b) => a.time - b.time);
}

function eventsOf({ data, faults, steps }: Model): StoryEvent[] {
  const event = (kind: StoryEvent['kind'], time: number, text: string): StoryEvent => ({
    kind,
    time,
    text,
    isEvidence: false,
  });
  const told = data.story?.events.filter(({ kind, isEvidence }) => isEvidence || kind === 'operation') ?? [];
  const others = [
    ...faults.flatMap((fault) => [
      { ...event('fault', fault.from, fault.description), ...lateEffectOf(fault) },
      ...(fault.to === null ? [] : [event('heal', fault.to, describeEnd(fault))]),
    ]),
    ...steps.map(({ time, description }) => event('step', time, description)),
    ...data.notes.flatMap(({ kind, time, at = time, description }) =>
      kind === 'leader' || kind === 'crash' || kind === 'exit' ? [event(kind, at, description)] : [],
    ),
  ];
  return [
    ...others.filter((one) => !told.some(({ kind, time }) => kind === one.kind && time === one.time)),
    ...told,
  ];
}

/**
 * Returns the matching lines, each with its neighbours in the same log. The events of the history are kept too, because
 * they show when the matches happened.
 */
export function searchRows(rows: readonly LogRow[], query: Query): readonly LogRow[] {
  if (query.text === '') return rows;
  const matches = new Set(rows.filter(({ kind, text }) => kind === 'line' && findMatch(text, query) >= 0));
  const context = new Set([...findFollowing(rows, matches), ...findFollowing(rows.toReversed(), matches)]);
  return rows.flatMap((row): LogRow[] => {
    if (row.kind === 'event' || row.kind === 'evidence' || matches.has(row)) return [row];
    return context.has(row) ? [{ ...row, kind: 'context' }] : [];
  });
}

/** The context lines that follow each match in its log. Lines after an omitted part do not count as context. */
function findFollowing(rows: readonly LogRow[], matches: ReadonlySet<LogRow>): LogRow[] {
  const remaining = new Map<string, number>();
  return rows.filter((row) => {
    if (row.kind === 'gap') remaining.delete(row.source);
    if (row.kind !== 'line') return false;
    const count = remaining.get(row.source) ?? 0;
    remaining.set(row.source, matches.has(row) ? CONTEXT_LINES : count - 1);
    return count > 0;
  });
}

/** Where the query next matches in a text, or -1. */
export function findMatch(text: string, query: Query, from = 0): number {
  if (!query.isWord) return text.toLowerCase().indexOf(query.text.toLowerCase(), from);
  let at = findWord(text, query.text, from);
  while (at >= 0 && query.isNamedKey === true && !/key\W{1,6}$/i.test(text.slice(0, at)))
    at = findWord(text, query.text, at + 1);
  return at;
}
