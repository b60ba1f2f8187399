/*
 * Builds the store as it was at a point of an archive, or refuses. It takes the newest base before the point, and
 * replays the log from there. If that base is damaged, an older one does the same job with a longer replay.
 */
import {
  afterExpiry,
  BackupError,
  basesFor,
  outlinesOf,
  stretchesOf,
  timeText,
  type Archive,
  type Base,
  type Outline,
  type SegmentHeader,
  type Stretch,
} from '@seaworthy/client/backup';

import { HOUSEKEEPING } from '../../machine/entries/housekeeping.ts';
import { chooseLine, includes } from './choose-line.ts';
import {
  explainRefusal,
  landmarksOf,
  outside,
  Refusal,
  startOf,
  type Landmark,
  type Trial,
} from './nearest.ts';
import type { Point } from './point.ts';
import { Replay, type ReplayEnd } from './replay.ts';

export interface State {
  readonly replay: Replay;
  /** The damage that an older base has made up for. */
  readonly warnings: readonly string[];
}

/** Replays up to the point. The result `late` means that the base is already past it. */
type Advance = (replay: Replay) => Promise<ReplayEnd | 'late'>;

/** Ends the state machine's work on an entry, which may hold hundreds of revisions. */
class RevisionReached extends Error {}

export interface ArchivedState extends State {
  /** The highest revision that any cluster of the archive is known to have had. */
  readonly highest: number;
  /** Whether the state's line was chosen from several. */
  readonly hasOtherLines: boolean;
}

/** Fails with a `BackupError` if the point cannot be restored. */
export async function stateAt(archive: Archive, point: Point, attempts = 3): Promise<ArchivedState> {
  const all = await outlinesOf(archive);
  const highest = Math.max(...all.map((each) => ('head' in each ? each.head.reached.revision : 0)));
  const named = all.filter(({ line }) => archive.isChosen(line));
  const hasOtherLines = named.length > 1;
  try {
    return { ...(await inLine(chooseLine(named, point), point)), highest, hasOtherLines };
  } catch (error) {
    if (!(error instanceof Refusal)) throw error;
    // What looks like damage may be the work of an archiver, which deletes old objects while they are being read.
    for (const outline of named) {
      if ('damage' in outline || (await afterExpiry(outline)) === null) continue;
      if (attempts > 1) return await stateAt(archive, point, attempts - 1);
      const advice = 'stop the archiver, or give it a longer --retain';
      throw new BackupError(`the archive expires faster than it can be read; ${advice}`, { cause: error });
    }
    throw await explainRefusal(point, error, trial, hasOtherLines);
  }
}

function inLine(outline: Outline, point: Point): Promise<State> {
  if (point === 'end') return atEnd(outline);
  return 'revision' in point ? atRevision(outline, point.revision) : atSecond(outline, point.second);
}

const trial: Trial = async (outline, point) => {
  try {
    await inLine(outline, point);
    return null;
  } catch (error) {
    if (error instanceof Refusal) return error.landmarks;
    if (error instanceof BackupError) return [];
    throw error;
  }
};

function atEnd(outline: Outline): Promise<State> {
  return reach(outline, 'end', basesFor(outline, outline.head).toReversed(), async (replay) => {
    const end = await replay.run({});
    return end === 'end' ? 'stopped' : end;
  });
}

function atRevision(outline: Outline, revision: number): Promise<State> {
  // A base with this very revision may have later changes of users and leases, so it is the second choice.
  const earlier = outline.bases.filter((base) => base.revision < revision).toReversed();
  const bases = [...earlier, ...outline.bases.filter((base) => base.revision === revision)];
  return reach(outline, { revision }, bases, async (replay) => {
    const { machine } = replay;
    if (machine.revision === revision) return 'stopped';
    machine.onStep = () => {
      if (machine.revision > revision) throw new Error(`the replay has passed revision ${revision}`);
      if (machine.revision === revision) throw new RevisionReached();
    };
    try {
      return await replay.run({});
    } catch (error) {
      if (error instanceof RevisionReached) return 'stopped';
      throw error;
    } finally {
      machine.onStep = undefined;
    }
  });
}

/** If the clock has gone back, several runs have this second. Then they must agree, or the user has to choose. */
async function atSecond(outline: Outline, second: number): Promise<State> {
  const stretches = stretchesAt(outline, second);
  const revisions = new Set<number>();
  for (const [at, { run: end }] of stretches.entries()) {
    const { first, cause } = end.run;
    const isBefore = (base: Base): boolean =>
      base.second < second || (cause === 'clock' && base.segment < first);
    const bases = basesFor(outline, end).filter(isBefore).toReversed();
    const state = await reach(outline, { second }, bases, (replay) => runToSecond(replay, first, second));
    revisions.add(state.replay.machine.revision);
    if (at === stretches.length - 1 && revisions.size === 1) return state;
  }
  throw new BackupError(
    `the leader's clock went back, so it may have shown ${timeText(second)} more than once: at revision ${[...revisions].join(' and at revision ')}. Give one of these revisions instead`,
  );
}

/** The stretches in which the clock may have shown this second. Throws if there is none, or if one may be unknown. */
function stretchesAt(outline: Outline, second: number): Stretch[] {
  const all = stretchesOf(outline);
  const including = all.filter((stretch) => includes(stretch, { second }));
  const [first] = including;
  if (first === undefined) throw outside({ second }, [outline]);
  // After the clock went back, it may have reached this second again where the archive ends, or within a gap.
  for (const [at, { run, until }] of outline.runs.entries()) {
    const next = outline.runs[at + 1]?.run;
    const isOpen = next === undefined || (next.cause === 'gap' && second < next.from);
    if (run.first <= first.run.run.first || second <= until || !isOpen) continue;
    const later = { ...outline, runs: outline.runs.slice(at) };
    const why = "the leader's clock went back, and the archive does not reach that time again";
    throw new Refusal(
      why,
      landmarksOf(later).map((landmark) => ({ ...landmark, outline })),
    );
  }
  const shown = including.filter(({ run: { run } }) => {
    const [from = Infinity, to = 0] = run.skipped ?? [];
    return second < from || second > to;
  });
  return shown.length > 0 ? shown : including;
}

/** Applies the entries that were written before `second`, in the run that begins with the segment `first`. */
async function runToSecond(replay: Replay, first: number, second: number): Promise<ReplayEnd | 'late'> {
  const { machine, base, outline } = replay;
  const isInRun = ({ run }: SegmentHeader): boolean => run.first === first;
  let stoppedAfter = Infinity;
  /** The entries that may have been written before or after that second. */
  let doubt = null as { revision: number; from: number; to: number; hasCommands: boolean } | null;
  const end = await replay.run({
    beforeEntry: ({ index, data, from, to }, header) => {
      if (!isInRun(header) || to < second) return false;
      if (from >= second || index <= base.index) stoppedAfter = index - 1;
      else {
        doubt ??= { revision: machine.revision, from, to, hasCommands: false };
        doubt.to = Math.max(doubt.to, to);
        doubt.hasCommands ||= data.length > 0 && !HOUSEKEEPING.includes(data);
      }
      return stoppedAfter < Infinity;
    },
    afterSegment: (header) => {
      if (isInRun(header) && header.until >= second) stoppedAfter = header.last;
      return stoppedAfter < Infinity;
    },
  });
  if (stoppedAfter < base.index) return 'late';
  if (end !== 'stopped' || doubt === null) return end;
  if (!doubt.hasCommands && doubt.revision === machine.revision) return end;
  const hasTime = (at: number): boolean =>
    stretchesOf(outline).some((each) => includes(each, { second: at }));
  throw new Refusal(
    'some writes may be from before or after it, because their leader was replaced before the archiver could ask for their times',
    [
      { outline, revision: doubt.revision, second: doubt.from, hasTime: hasTime(doubt.from) },
      { outline, revision: machine.revision, second: doubt.to + 1, hasTime: hasTime(doubt.to + 1) },
    ],
  );
}

/** Tries the bases in turn. */
async function reach(
  outline: Outline,
  point: Point,
  bases: readonly Base[],
  advance: Advance,
): Promise<State> {
  const warnings: string[] = [];
  const damaged = new Set<Base>();
  let failure: { readonly why: string; readonly index: number; readonly landmark: Landmark } | null = null;
  for (const base of bases) {
    // The replay of an older base would fail at the same place.
    if (failure !== null && base.index <= failure.index) continue;
    const replay = await Replay.load(outline, base);
    if ('damage' in replay) {
      warnings.push(replay.damage);
      damaged.add(base);
      continue;
    }
    const end = await advance(replay);
    if (end === 'stopped') return { replay, warnings };
    if (end !== 'late') failure = { why: whyEnded(end), index: replay.index, landmark: endOf(replay) };
  }
  if (failure === null && damaged.size === 0) throw outside(point, [outline]);
  const intact = { ...outline, bases: outline.bases.filter((base) => !damaged.has(base)) };
  const later = intact.bases.filter(({ index }) => failure === null || index > failure.index);
  const landmarks = failure === null ? landmarksOf(intact) : [failure.landmark];
  const why = [...warnings, ...(failure === null ? [] : [failure.why])].join('; ');
  throw new Refusal(why, [...landmarks, ...later.map((base) => startOf(outline, base))]);
}

export function whyEnded(end: Exclude<ReplayEnd, 'stopped'>): string {
  if (end === 'end') return 'the archive ends earlier';
  return end === 'gap' ? 'the archive has a gap, where the cluster had compacted its log' : end.damage;
}

/** The last point that a replay has reached. */
function endOf({ outline, machine, base, segment }: Replay): Landmark {
  const second = segment?.until ?? base.second;
  return { outline, revision: machine.revision, second, hasTime: second > base.second };
}
