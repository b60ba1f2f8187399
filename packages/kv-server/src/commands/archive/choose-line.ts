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
    const { head } = newest as Outline;
    if (head.isSuccessor && intact.slice(0, -1).every((other) => other.head.until <= head.began))
      return newest as Outline;
    throw ambiguous('the newest line is not from a restore that has replaced the earlier clusters', intact);
  }
  const fitting = intact.filter((outline) =>
    stretchesOf(outline).some((stretch) => includes(stretch, point)),
  );
  const [only] = fitting;
  // A line that ends before a time may be idle. It has ended only if a later cluster has taken its place.
  const isOpen = (outline: Outline): boolean =>
    outline !== only &&
    'second' in point &&
    outline.head.began <= point.second &&
    !isReplaced(outline, intact, point.second);
  if (fitting.length === 1) fitting.push(...intact.filter(isOpen));
  if (fitting.length > 1) throw ambiguous(`several clusters may have had ${describePoint(point)}`, fitting);
  if (only === undefined) throw outside(point, intact);
  return only;
}

export function includes(stretch: Stretch, point: Exclude<Point, 'end'>): boolean {
  return 'revision' in point
    ? stretch.firstRevision <= point.revision && point.revision <= stretch.lastRevision
    : stretch.firstSecond <= point.second && point.second <= stretch.lastSecond;
}

/** Whether a later line began by `second`, and this line has nothing from after that beginning. */
function isReplaced({ line, head }: Outline, all: readonly Outline[], second: number): boolean {
  return all.some(
    (other) =>
      other.line.number > line.number && head.until <= other.head.began && other.head.began <= second,
  );
}

function ambiguous(why: string, outlines: readonly Outline[]): BackupError {
  const lines = outlines.map((outline) => {
    const stretches = stretchesOf(outline).map(describeStretch).join('; ') || 'nothing yet';
    return `\n  ${outline.line.location}, of the cluster ${outline.head.cluster}: ${stretches}`;
  });
  return new BackupError(`${why}. Name one of these lines in place of the archive:${lines.join('')}`);
}
