// Chooses the part of each log that fits into a report, and assigns a time to each line. A large log is read only
// around the moments that matter, so the amount of work is bounded as well as the size of the result.
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';
import { stripVTControlCharacters } from 'node:util';

import { StampReader } from '../environment/logs/stamps.ts';
import type { LogExcerpt, LogLine, Story } from './data.ts';
import { findWord } from './find-word.ts';

/** The limits for the excerpts of all logs together. */
const MOST = { bytes: 3 * 1_048_576, lines: 30_000 };
/** A run without a violation gets only this share of the limits in `MOST`. */
const VALID_SHARE = 1 / 6;
const LINE_CHARACTERS = 2000;
/**
 * The search for the violation's key and values reads at most `bytes` of a log. The matching lines may take up at most
 * `share` of the excerpt.
 */
const SEARCH = { bytes: 16 * 1_048_576, share: 1 / 4 };
/** How much is kept around a moment, relative to the other moments. */
const WEIGHT = { violation: 16, other: 1, ends: 2 };
const MOST_OTHER_MOMENTS = 24;

type Range = readonly [from: number, to: number];

interface Anchor {
  readonly offset: number;
  readonly weight: number;
}

interface OpenLog {
  readonly file: number;
  readonly size: number;
  readonly stamps: StampReader | undefined;
}

/**
 * Returns excerpts of the logs that exist and are not empty. `end` is the time that is assigned to lines which were
 * logged after the last timestamp.
 */
export function excerptLogs(
  logs: readonly { readonly node: string; readonly file: string }[],
  story: Story | undefined,
  end: number,
): LogExcerpt[] {
  const opened = logs.flatMap(({ node, file }, position) =>
    openLog(file).map((log) => ({ ...log, node, position })),
  );
  try {
    const share = story === undefined ? VALID_SHARE : 1;
    const left = { bytes: MOST.bytes * share, lines: MOST.lines * share };
    // Process the smallest logs first, so that the large logs get the space that the small logs do not use.
    return opened
      .toSorted((a, b) => a.size - b.size)
      .map((log, done) => {
        const rest = opened.length - done;
        const lines = excerptLog(log, story, end, { bytes: left.bytes / rest, lines: left.lines / rest });
        left.bytes -= Math.min(log.size, left.bytes / rest);
        left.lines -= lines.length;
        return { ...log, lines };
      })
      .sort((a, b) => a.position - b.position)
      .map(({ node, size, lines }) => ({ node, bytes: size, lines }));
  } finally {
    for (const { file, stamps } of opened) {
      closeSync(file);
      stamps?.close();
    }
  }
}

function openLog(path: string): OpenLog[] {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const stats = fstatSync(file);
    if (stats.isFile() && stats.size > 0) return [{ file, size: stats.size, stamps: StampReader.open(path) }];
  } catch {
    // Ignore the error. A node that logged nothing may have no file, and the report is still useful without the log.
  }
  if (file !== undefined) closeSync(file);
  return [];
}

function excerptLog(log: OpenLog, story: Story | undefined, end: number, most: typeof MOST): LogLine[] {
  const anchors = anchorsOf(log, story);
  const matches = story === undefined ? [] : findMatches(log, story, most);
  const matched = lengthOf(matches);
  for (let bytes = log.size <= most.bytes ? log.size : most.bytes - matched; ;) {
    const ranges = merge([...rangesAround(anchors, bytes, log.size), ...matches]);
    const parts = ranges.map((range) => readLines(log, range));
    const count = parts.reduce((sum, { lines }) => sum + lines.length, 0);
    if (count <= most.lines || bytes < 1) return withTimes(log, parts, end);
    bytes *= (0.9 * most.lines) / count;
  }
}

function anchorsOf({ size, stamps }: OpenLog, story: Story | undefined): Anchor[] {
  const ends = [0, size].map((offset) => ({ offset, weight: WEIGHT.ends }));
  if (story === undefined || stamps === undefined) return ends;
  const central = story.events.filter(({ isEvidence }) => isEvidence);
  const others = story.events.filter(({ isEvidence }) => !isEvidence).slice(0, MOST_OTHER_MOMENTS);
  return [
    ...ends,
    ...central.map(({ time }) => ({ offset: stamps.sizeAt(time), weight: WEIGHT.violation })),
    ...others.map(({ time }) => ({ offset: stamps.sizeAt(time), weight: WEIGHT.other })),
  ];
}

/** The widest ranges around the anchors that together have at most this length. */
function rangesAround(anchors: readonly Anchor[], bytes: number, size: number): Range[] {
  if (bytes >= size) return [[0, size]];
  const within = (reach: number): Range[] =>
    merge(
      anchors.map(({ offset, weight }) => [
        Math.max(0, offset - reach * weight),
        Math.min(size, offset + reach * weight),
      ]),
    );
  let [low, high] = [0, size];
  while (low < high) {
    const middle = Math.ceil((low + high) / 2);
    if (lengthOf(within(middle)) <= bytes) low = middle;
    else high = middle - 1;
  }
  return within(low);
}

function lengthOf(ranges: readonly Range[]): number {
  return ranges.reduce((sum, [from, to]) => sum + to - from, 0);
}

function merge(ranges: readonly Range[]): Range[] {
  const merged: [number, number][] = [];
  for (const [from, to] of ranges.toSorted((a, b) => a[0] - b[0])) {
    const last = merged.at(-1);
    if (last !== undefined && from <= last[1]) last[1] = Math.max(last[1], to);
    else if (from < to) merged.push([from, to]);
  }
  return merged;
}

/**
 * Finds the lines that mention the violation's key or one of its values. It searches around the start of the violation
 * and before its end. Each word gets its own share of the space, so that a common word cannot crowd out a rare word.
 */
function findMatches(log: OpenLog, { words, from, to }: Story, most: typeof MOST): Range[] {
  if (words.length === 0) return [];
  const [first, last] = [log.stamps?.sizeAt(from) ?? 0, log.stamps?.sizeAt(to) ?? log.size];
  const within = (offset: number): number => Math.max(0, Math.min(offset, log.size));
  const searched = merge([
    [within(first - SEARCH.bytes / 4), within(first + SEARCH.bytes / 4)],
    [within(last - SEARCH.bytes / 2), within(last)],
  ]).map((range) => ({ offset: range[0], text: read(log, range).toString('latin1') }));
  const share = SEARCH.share / words.length;
  const distance = ([start]: Range): number => Math.min(Math.abs(start - first), Math.abs(start - last));
  return words.flatMap((word) => {
    const needle = Buffer.from(word).toString('latin1');
    let bytes = 0;
    return searched
      .flatMap(({ offset, text }) => linesWith(needle, text, offset))
      .filter(([start, end]) => end - start <= most.bytes * share)
      .sort((a, b) => distance(a) - distance(b))
      .filter(
        ([start, end], count) => count < most.lines * share && (bytes += end - start) <= most.bytes * share,
      );
  });
}

/** `text` has one character for each byte of the log from `offset` on. */
function linesWith(word: string, text: string, offset: number): Range[] {
  const found: Range[] = [];
  for (let at = findWord(text, word); at >= 0;) {
    const newline = text.indexOf('\n', at);
    const end = newline < 0 ? text.length : newline + 1;
    found.push([offset + text.lastIndexOf('\n', at) + 1, offset + end]);
    at = findWord(text, word, end);
  }
  return found;
}

function read({ file }: OpenLog, [from, to]: Range): Buffer {
  const bytes = Buffer.alloc(to - from);
  return bytes.subarray(0, readSync(file, bytes, 0, bytes.length, from));
}

interface Part {
  readonly range: Range;
  readonly lines: readonly { readonly offset: number; readonly text: string }[];
}

/**
 * Reads the complete, non-blank lines in a range. If the range lies inside one line, it returns that piece of the line.
 */
function readLines(log: OpenLog, [from, to]: Range): Part {
  const before = Math.min(from, 1);
  const bytes = read(log, [from - before, to]);
  const [firstNewline, lastNewline] = [bytes.indexOf(10), bytes.lastIndexOf(10)];
  const start = from === 0 ? 0 : firstNewline === lastNewline ? before : firstNewline + 1;
  const end = to === log.size || lastNewline < start ? bytes.length : lastNewline + 1;
  const base = from - before;
  const lines = [];
  for (let at = start; at < end;) {
    const newline = bytes.indexOf(10, at);
    const next = newline < 0 || newline > end ? end : newline + 1;
    const text = toText(bytes.subarray(at, next));
    const isPiece = base + at > 0 && bytes[at - 1] !== 10;
    if (text !== '') lines.push({ offset: base + at, text: isPiece ? `…${text}` : text });
    at = next;
  }
  return { range: [base + start, base + end], lines };
}

/** Invalid bytes become replacement characters. */
function toText(line: Buffer): string {
  // A character has at most four bytes.
  const head = line.subarray(0, 4 * LINE_CHARACTERS);
  const text = stripVTControlCharacters(head.toString('utf8')).trimEnd();
  if (text.length <= LINE_CHARACTERS && head.length === line.length) return text;
  // The excerpt may hold only a piece of the line.
  return `${text.slice(0, LINE_CHARACTERS)}… [cut from a line of at least ${line.length} bytes]`;
}

function withTimes({ size, stamps }: OpenLog, parts: readonly Part[], end: number): LogLine[] {
  const timeOf = (offset: number): number | null =>
    stamps === undefined ? null : (stamps.timeOf(offset) ?? Math.max(end, stamps.at(stamps.count - 1).time));
  const gap = (from: number, to: number): LogLine[] =>
    from < to ? [[timeOf(from), { bytes: to - from, until: timeOf(to - 1) }]] : [];
  return [
    ...parts.flatMap(({ range, lines }, position) => [
      ...gap(parts[position - 1]?.range[1] ?? 0, range[0]),
      ...lines.map(({ offset, text }): LogLine => [timeOf(offset), text]),
    ]),
    ...gap(parts.at(-1)?.range[1] ?? 0, size),
  ];
}
