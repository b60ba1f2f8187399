import type { EdgeType } from './example.ts';
import type { Box, PlotFrame } from './frame.ts';
import type { Point } from './pane.ts';

/** An edge of a cycle between two bars of a time line. */
export interface DrawnEdge {
  readonly from: Box;
  readonly to: Box;
  readonly type: EdgeType;
  /** Its position in the cycle. */
  readonly position: number;
}

/** A cubic Bézier curve that ends at the base of an arrow's head. */
interface Route {
  readonly points: readonly [Point, Point, Point, Point];
  /** 1 if the head points down, -1 if up. */
  readonly heading: number;
  readonly label: Point;
}

const HEAD = 7;
/** The gap between a bar and an arrow, which leaves room for the bar's outline. */
const GAP = 3;
/** How far an arrow between two bars in the same row curves away from the row. */
const SWING = 12;
/** The width that a label needs beside a vertical arrow. */
const LABEL_WIDTH = 60;
/**
 * The positions to try for a vertical arrow, in order of preference. Each is a fraction of the range in which the two
 * bars overlap.
 */
const SHARES = [0.5, 0.75, 0.25, 0.95, 0.05];

/** Arrows from bar to bar, numbered as in the picture of the cycle. */
export function drawEdges(frame: PlotFrame, edges: readonly DrawnEdge[]): void {
  const routes: Route[] = [];
  for (const { from, to } of edges) routes.push(routeOf(inSight(frame, from), inSight(frame, to), routes));
  frame.ctx.save();
  edges.forEach(({ type }, i) => drawArrow(frame, type, routes[i]!));
  frame.ctx.shadowBlur = 0;
  edges.forEach((edge, i) => drawLabel(frame, edge, routes[i]!.label));
  frame.ctx.restore();
}

/** Returns the part of a bar that is inside the plotted area, or the whole bar if it is entirely outside. */
function inSight({ left, right }: PlotFrame, box: Box): Box {
  const [begin, end] = [Math.max(box.x, left), Math.min(box.x + box.width, right)];
  return begin < end ? { ...box, x: begin, width: end - begin } : box;
}

/**
 * Chooses the route of an arrow, so that two arrows in opposite directions between the same bars never cover each
 * other.
 */
function routeOf(from: Box, to: Box, earlier: readonly Route[]): Route {
  const isRightward = to.x > from.x;
  const heading = (from.y === to.y ? isRightward : to.y > from.y) ? 1 : -1;
  const y = heading === 1 ? to.y - GAP - HEAD : to.y + to.height + GAP + HEAD;
  const inset = (box: Box, isLeft: boolean): number =>
    isLeft ? box.x + Math.min(box.width / 2, 24) : box.x + box.width - Math.min(box.width / 2, 24);
  const end = { x: inset(to, isRightward), y };
  if (from.y === to.y) {
    const start = { x: inset(from, !isRightward), y: y + heading * HEAD };
    const swung = y - heading * SWING;
    const label = { x: (start.x + end.x) / 2, y: y - (heading * SWING) / 2 };
    return { points: [start, { x: start.x, y: swung }, { x: end.x, y: swung }, end], heading, label };
  }
  const [first, last] = [Math.max(from.x, to.x), Math.min(from.x + from.width, to.x + to.width)];
  if (last < first) {
    const start = { x: isRightward ? from.x + from.width + GAP : from.x - GAP, y: from.y + from.height / 2 };
    const corner = { x: end.x, y: start.y };
    // The label goes at the point of the curve for t = 1/4, which is a little past the middle horizontally.
    const label = { x: start.x + (end.x - start.x) * 0.58, y: start.y + (end.y - start.y) / 64 };
    return { points: [start, corner, corner, end], heading, label };
  }
  return routeAcross(from, to, [first, last], earlier);
}

/**
 * Routes a vertical arrow between two bars that overlap from `first` to `last`. It avoids earlier arrows if there is
 * enough space.
 */
function routeAcross(
  from: Box,
  to: Box,
  [first, last]: readonly [number, number],
  earlier: readonly Route[],
): Route {
  const heading = to.y > from.y ? 1 : -1;
  // The gap between bars in neighbouring rows may be too small for an arrow. In that case, the arrow runs from the
  // middle of one bar to the middle of the other.
  const reach = Math.abs(to.y - from.y) - from.height < 2 * (GAP + HEAD) ? 0 : from.height / 2 + GAP;
  const top = from.y + from.height / 2 + heading * reach;
  const y = to.y + to.height / 2 - heading * (reach + HEAD);
  const isFree = (x: number): boolean =>
    earlier.every(
      ({ points: [a, , , b] }) =>
        Math.abs(b.x - x) >= LABEL_WIDTH ||
        Math.max(a.y, b.y) < Math.min(top, y) ||
        Math.min(a.y, b.y) > Math.max(top, y),
    );
  const places = SHARES.map((share) => first + (last - first) * share);
  const x = places.find(isFree) ?? places[heading === 1 ? 4 : 3]!;
  const [start, base] = [
    { x, y: top },
    { x, y },
  ];
  const side = x < places[0]! ? -1 : 1;
  const label = {
    x: x + (side * LABEL_WIDTH) / 2.5,
    y: top + heading * Math.min(14, (Math.abs(y - top) + HEAD) / 2),
  };
  return { points: [start, start, base, base], heading, label };
}

function drawArrow(
  { ctx, theme }: PlotFrame,
  type: EdgeType,
  { points: [a, b, c, d], heading }: Route,
): void {
  // A halo keeps the arrow visible where it crosses bars.
  ctx.shadowColor = theme.surface;
  ctx.shadowBlur = 3;
  ctx.strokeStyle = ctx.fillStyle = theme.edges[type];
  ctx.lineWidth = 2;
  ctx.setLineDash(type === 'process' || type === 'realtime' ? [5, 3] : []);
  ctx.beginPath();
  ctx.moveTo(a.x, a.y);
  ctx.bezierCurveTo(b.x, b.y, c.x, c.y, d.x, d.y);
  ctx.stroke();
  ctx.beginPath();
  ctx.moveTo(d.x, d.y + heading * HEAD);
  ctx.lineTo(d.x - 5, d.y);
  ctx.lineTo(d.x + 5, d.y);
  ctx.fill();
}

function drawLabel({ ctx, theme }: PlotFrame, { type, position }: DrawnEdge, { x, y }: Point): void {
  const text = `${position + 1} ${type}`;
  ctx.font = `600 10.5px ${theme.font}`;
  ctx.textAlign = 'center';
  ctx.textBaseline = 'middle';
  const width = ctx.measureText(text).width + 10;
  ctx.fillStyle = theme.edges[type];
  ctx.beginPath();
  ctx.roundRect(x - width / 2, y - 7, width, 14, 7);
  ctx.fill();
  ctx.fillStyle = theme.surface;
  ctx.fillText(text, x, y + 0.5);
}
