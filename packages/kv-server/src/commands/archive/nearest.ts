// The errors of a restore that is refused. Each names the nearest points that can be restored.
import { BackupError, stretchesOf, timeText, type Base, type Outline } from '@seaworthy/client/backup';

import { describePoint, type Point } from './point.ts';

/** A revision that can be restored, and a second near it that can be restored too. */
export interface Landmark {
  readonly outline: Outline;
  readonly revision: number;
  readonly second: number;
  /** False if `second` only says roughly when the revision was made. */
  readonly hasTime: boolean;
}

/** The first point that a base can restore. */
export function startOf(outline: Outline, { revision, second }: Base): Landmark {
  const hasTime = stretchesOf(outline).some(
    (each) => each.firstSecond <= second + 1 && second < each.lastSecond,
  );
  return { outline, revision, second: second + 1, hasTime };
}

/** The first and the last point of each stretch. */
export function landmarksOf(outline: Outline): Landmark[] {
  return stretchesOf(outline).flatMap(({ firstRevision, lastRevision, firstSecond, lastSecond }) => {
    const hasTime = firstSecond <= lastSecond;
    return [
      { outline, revision: firstRevision, second: Math.min(firstSecond, lastSecond), hasTime },
      { outline, revision: lastRevision, second: lastSecond, hasTime },
    ];
  });
}

/** The error for a point that no stretch includes. */
export function outside(point: Point, outlines: readonly Outline[]): BackupError {
  const landmarks = outlines.flatMap(landmarksOf);
  const hasBefore = landmarks.some((each) => distance(each, point) <= 0);
  const hasAfter = landmarks.some((each) => distance(each, point) > 0);
  let why = 'no archiver has finished a base for it';
  if (hasBefore && hasAfter) why = 'the archive has a gap there';
  else if (hasAfter) why = 'the archive begins later';
  else if (hasBefore && point !== 'end')
    why = `the archive ends earlier${'second' in point ? ', with the last write that it has seen' : ''}`;
  return refusal(point, why, landmarks, outlines.length > 1);
}

export function refusal(
  point: Point,
  why: string,
  landmarks: readonly Landmark[],
  namesLines = false,
): BackupError {
  const sorted = landmarks.toSorted((one, other) => distance(one, point) - distance(other, point));
  const nearest = [
    ['before', sorted.findLast((each) => distance(each, point) <= 0)],
    ['after', sorted.find((each) => distance(each, point) > 0)],
  ] as const;
  const points = nearest.flatMap(([side, landmark]) => {
    if (landmark === undefined) return [];
    const { outline, revision, second, hasTime } = landmark;
    const time = hasTime ? ` (the nearest time is ${timeText(second)})` : '';
    return `\n  ${side} it: revision ${revision}${time}${namesLines ? `, in ${outline.line.location}` : ''}`;
  });
  const advice =
    points.length === 0 ? 'No point can be restored' : 'The nearest points that can be restored are:';
  return new BackupError(`${describePoint(point)} cannot be restored: ${why}. ${advice}${points.join('')}`);
}

/** Negative if the landmark comes before the point. */
function distance({ revision, second }: Landmark, point: Point): number {
  if (point === 'end') return revision - Number.MAX_SAFE_INTEGER;
  return 'revision' in point ? revision - point.revision : second - point.second;
}
