export interface Point {
  readonly x: number;
  readonly y: number;
}

/** A rectangle, given by its centre and its size. */
export interface Box extends Point {
  readonly width: number;
  readonly height: number;
}

/** Rounding errors below this many pixels are ignored. */
const EPSILON = 0.01;

export function overlap(a: Box, b: Box): boolean {
  return (
    Math.abs(a.x - b.x) < (a.width + b.width) / 2 - EPSILON &&
    Math.abs(a.y - b.y) < (a.height + b.height) / 2 - EPSILON
  );
}

export function contains(outer: Box, inner: Box): boolean {
  return (
    Math.abs(outer.x - inner.x) <= (outer.width - inner.width) / 2 + EPSILON &&
    Math.abs(outer.y - inner.y) <= (outer.height - inner.height) / 2 + EPSILON
  );
}

export function squareAt({ x, y }: Point, size: number): Box {
  return { x, y, width: size, height: size };
}

export function padded(box: Box, margin: number): Box {
  return { ...box, width: box.width + 2 * margin, height: box.height + 2 * margin };
}

/** The point at the fraction `share` of the way from `from` to `to`. */
export function along(from: Point, to: Point, share: number): Point {
  return { x: from.x + (to.x - from.x) * share, y: from.y + (to.y - from.y) * share };
}

export function distance(from: Point, to: Point): number {
  return Math.hypot(to.x - from.x, to.y - from.y);
}

/**
 * The point at which the line from `from` to `to` leaves the box. `from` must be inside the box. Returns `to` if the
 * line does not leave the box.
 */
export function exitOf(box: Box, from: Point, to: Point): Point {
  const share = (start: number, end: number, centre: number, size: number): number =>
    start === end ? 1 : (centre + (Math.sign(end - start) * size) / 2 - start) / (end - start);
  const first = Math.min(1, share(from.x, to.x, box.x, box.width), share(from.y, to.y, box.y, box.height));
  return along(from, to, first);
}

/** Whether the line from `from` to `to` passes through the box. */
export function crosses(box: Box, from: Point, to: Point): boolean {
  const [dx, dy] = [to.x - from.x, to.y - from.y];
  const bounds = { ...along(from, to, 0.5), width: Math.abs(dx), height: Math.abs(dy) };
  const offset = Math.abs((box.x - from.x) * dy - (box.y - from.y) * dx);
  return overlap(box, bounds) && offset < (box.width * Math.abs(dy) + box.height * Math.abs(dx)) / 2;
}

/** Two or more points, joined by straight lines. */
export type Path = readonly Point[];

export function lengthOf(path: Path): number {
  return path.slice(1).reduce((sum, point, before) => sum + distance(path[before] as Point, point), 0);
}

/** The beginning of a path, up to a length. */
export function truncate(path: Path, length: number): Path {
  const [from, to] = path as readonly [Point, Point];
  const leg = distance(from, to);
  if (leg < length && path.length > 2) return [from, ...truncate(path.slice(1), length - leg)];
  return [from, along(from, to, Math.max(0, Math.min(1, length / Math.max(leg, EPSILON))))];
}

export function endOf(path: Path): Point {
  return path.at(-1) as Point;
}
