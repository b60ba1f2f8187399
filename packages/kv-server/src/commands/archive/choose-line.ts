import {
  BackupError,
  describeStretch,
  stretchesOf,
  type LostLine,
  type Outline,
  type Stretch,
} from '@seaworthy/client/backup';

import { outside } from './nearest.ts';
import { describePoint, type Point } from './point.ts';

/**
 * The line to which a point belongs. It never guesses: if all nodes lose their disks, they form an empty cluster, whose
 * line is then the newest, and restoring that one would look like a success.
 */
export function chooseLine(all: readonly (Outline | LostLine)[], point: Point): Outline {
  const newest = all.at(-1) as Outline | LostLine;
  const intact = all.filter((each) => 'head' in each);
  if ('damage' in newest && (all.length === 1 || point === 'end')) throw new BackupError(newest.damage);
  if (all.length === 1) return newest as Outline;
  if (point === 'end') {
    if (replacesOthers(newest as Outline, intact)) return newest as Outline;
    throw ambiguous('the newest line is not from a restore that has replaced the earlier clusters', intact);
  }
  const fitting = intact.filter((outline) =>
    stretchesOf(outline).some((stretch) => includes(stretch, point)),
  );
  if (fitting.length > 1) throw ambiguous(`several clusters have had ${describePoint(point)}`, fitting);
  if (fitting[0] === undefined) throw outside(point, intact);
  return fitting[0];
}

export function includes(stretch: Stretch, point: Exclude<Point, 'end'>): boolean {
  return 'revision' in point
    ? stretch.firstRevision <= point.revision && point.revision <= stretch.lastRevision
    : stretch.firstSecond <= point.second && point.second <= stretch.lastSecond;
}

function replacesOthers(newest: Outline, all: readonly Outline[]): boolean {
  const beganAt = newest.bases[0]?.second ?? newest.head.run.from;
  return newest.head.isSuccessor && all.every((other) => other === newest || other.head.until <= beganAt);
}

function ambiguous(why: string, outlines: readonly Outline[]): BackupError {
  const lines = outlines.map((outline) => {
    const stretches = stretchesOf(outline).map(describeStretch).join('; ') || 'nothing yet';
    return `\n  ${outline.line.location}, of the cluster ${outline.head.cluster}: ${stretches}`;
  });
  return new BackupError(`${why}. Name one of these lines in place of the archive:${lines.join('')}`);
}
