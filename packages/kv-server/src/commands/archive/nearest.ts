// The errors of a restore that is refused. Each names the nearest points that can be restored.
import { BackupError, stretchesOf, timeText, type Base, type Outline } from '@seaworthy/client/backup';

import { describePoint, type Point } from './point.ts';

const MAX_TRIALS = 8;

/** A revision that a refusal may suggest, and a second near it. */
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
export function outside(point: Point, outlines: readonly Outline[]): Refusal {
  const landmarks = outlines.flatMap(landmarksOf);
  const hasBefore = landmarks.some((each) => distance(each, point) <= 0);
  const hasAfter = landmarks.some((each) => distance(each, point) > 0);
  let why = 'no archiver has finished a base for it';
  if (hasBefore && hasAfter) why = 'the archive has a gap there';
  else if (hasAfter) why = 'the archive begins later';
  else if (hasBefore && point !== 'end')
    why = `the archive ends earlier${'second' in point ? ', with the last write that it has seen' : ''}`;
  return new Refusal(why, landmarks);
}

/** The reason why a point cannot be restored, and other points that probably can. */
export class Refusal extends Error {
  readonly landmarks: readonly Landmark[];

  constructor(why: string, landmarks: readonly Landmark[]) {
    super(why);
    this.landmarks = landmarks;
  }
}

/** Tries a restore. Resolves with null if it works, and otherwise with the points that its refusal suggests. */
export type Trial = (outline: Outline, point: Point) => Promise<readonly Landmark[] | null>;

/** Names the nearest points on both sides. Each is tried first, because only a replay finds the damage on its way. */
export async function explainRefusal(
  point: Point,
  refusal: Refusal,
  trial: Trial,
  namesLines: boolean,
): Promise<BackupError> {
  let points = '';
  for (const [side, sign] of [
    ['before', -1],
    ['after', 1],
  ] as const) {
    const isOnSide = (each: Landmark): boolean => distance(each, point) > 0 === sign > 0;
    const candidates = refusal.landmarks.filter(isOnSide);
    const tried = new Set<string>();
    while (candidates.length > 0 && tried.size < MAX_TRIALS) {
      candidates.sort(
        (one, other) =>
          sign * (distance(one, point) - distance(other, point) || one.revision - other.revision),
      );
      const { outline, revision, second, hasTime } = candidates.shift() as Landmark;
      if (tried.has(`${outline.line.number} ${revision}`)) continue;
      tried.add(`${outline.line.number} ${revision}`);
      const others = await trial(outline, { revision });
      candidates.push(...(others ?? []).filter(isOnSide));
      if (others !== null) continue;
      const time =
        hasTime && (await trial(outline, { second })) === null
          ? ` (the nearest time is ${timeText(second)})`
          : '';
      points += `\n  ${side} it: revision ${revision}${time}${namesLines ? `, in ${outline.line.location}` : ''}`;
      break;
    }
  }
  const advice = points === '' ? 'No point can be restored' : 'The nearest points that can be restored are:';
  return new BackupError(
    `${describePoint(point)} cannot be restored: ${refusal.message}. ${advice}${points}`,
  );
}

/** Negative if the landmark comes before the point. */
function distance({ revision, second }: Landmark, point: Point): number {
  if (point === 'end') return revision - Number.MAX_SAFE_INTEGER;
  return 'revision' in point ? revision - point.revision : second - point.second;
}
