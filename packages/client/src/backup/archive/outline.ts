import { BackupError } from '../backup-error.ts';
import type { Archive } from './archive.ts';
import type { Base, Line } from './line.ts';
import type { SegmentHeader } from './segment.ts';

/** @internal What a line holds, as far as the names of its bases and a few of its segments tell. */
export interface Outline {
  readonly line: Line;
  /** The oldest first. */
  readonly bases: readonly Base[];
  readonly lastSegment: number;
  /** The header of the last intact segment. */
  readonly head: SegmentHeader;
  /** The header of the last intact segment of each run, the oldest first. */
  readonly runs: readonly SegmentHeader[];
}

/** @internal Revisions and seconds that can be restored, unless an object is damaged. */
export interface Stretch {
  readonly firstRevision: number;
  readonly lastRevision: number;
  /** No time can be restored if `firstSecond` is after `lastSecond`. */
  readonly firstSecond: number;
  readonly lastSecond: number;
  /** The header with which the stretch ends. */
  readonly run: SegmentHeader;
}

/** @internal A line that cannot be outlined, because none of its segments is intact. */
export interface LostLine {
  readonly line: Line;
  readonly damage: string;
}

/** @internal Outlines the lines of an archive, the oldest first. Throws {@link BackupError} if there are none. */
export async function outlinesOf(archive: Archive): Promise<(Outline | LostLine)[]> {
  const outlines: (Outline | LostLine)[] = [];
  for (const line of await archive.lines()) {
    const bases = await line.bases();
    const lastSegment = await line.lastSegment(bases);
    // An archiver has made the folder, and nothing else.
    if (lastSegment >= 0) outlines.push(await outlineOf(line, bases, lastSegment));
  }
  const { chosenLine } = archive;
  if (outlines.some(({ line }) => archive.isChosen(line))) return outlines;
  const what = chosenLine === null ? 'is not an archive' : `has no line ${chosenLine}`;
  throw new BackupError(`${archive.location} ${what}`);
}

async function outlineOf(
  line: Line,
  bases: readonly Base[],
  lastSegment: number,
): Promise<Outline | LostLine> {
  const oldest = bases[0]?.segment ?? 0;
  const runs: SegmentHeader[] = [];
  for (let end = await line.headerUpTo(lastSegment, oldest); end !== null;) {
    runs.unshift(end);
    end = await line.headerUpTo(end.run.first - 1, oldest);
  }
  const head = runs.at(-1);
  if (head !== undefined) return { line, bases, lastSegment, head, runs };
  const damage = `the whole log of ${line.location} is missing or damaged; each object in its folder "bases" can still be restored as a backup`;
  return { line, damage };
}

/** @internal A new outline, if an archiver has deleted the oldest base since this one was made. Otherwise null. */
export async function afterExpiry({ line, bases: [oldest] }: Outline): Promise<Outline | null> {
  const bases = await line.bases();
  if (oldest === undefined || bases[0] === undefined || line.baseName(bases[0]) === line.baseName(oldest))
    return null;
  const outline = await outlineOf(line, bases, await line.lastSegment(bases));
  return 'head' in outline ? outline : null;
}

/** @internal The bases from which a replay can reach the end of a run, the oldest first. */
export function basesFor({ bases }: Outline, { run, number }: SegmentHeader): Base[] {
  return bases.filter(({ index, segment }) => index >= run.since && segment <= number);
}

/** @internal One stretch for each run that has a base, the oldest first. */
export function stretchesOf(outline: Outline): Stretch[] {
  return outline.runs.flatMap((end, at) => {
    const bases = basesFor(outline, end);
    const [oldest] = bases;
    if (oldest === undefined) return [];
    const isInRun = oldest.segment >= end.run.first;
    const before = isInRun ? 0 : (outline.runs[at - 1]?.reached.revision ?? 0);
    return {
      firstRevision: Math.max(oldest.revision, before),
      lastRevision: Math.max(end.reached.revision, bases.at(-1)?.revision ?? 0),
      firstSecond: Math.max(end.run.from, isInRun ? oldest.second + 1 : 0),
      lastSecond: end.until,
      run: end,
    };
  });
}

/** @internal Such as "revisions 4 to 9, and times from 2027-03-01T09:41:00Z to 2027-03-01T09:45:10Z". */
export function describeStretch({ firstRevision, lastRevision, firstSecond, lastSecond }: Stretch): string {
  const revisions =
    firstRevision === lastRevision
      ? `revision ${firstRevision}`
      : `revisions ${firstRevision} to ${lastRevision}`;
  if (firstSecond > lastSecond) return `${revisions}, during ${timeText(lastSecond)}`;
  return `${revisions}, and times from ${timeText(firstSecond)} to ${timeText(lastSecond)}`;
}

/** @internal */
export function timeText(second: number): string {
  return new Date(second * 1_000).toISOString().replace('.000Z', 'Z');
}
