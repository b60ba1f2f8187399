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

const HEAD = 7;
/** Between a bar and an arrow lies the bar's frame. */
const GAP = 3;
/** How far an arrow between two bars of one row swings out. */
const SWING = 22;

/** Arrows from bar to bar, numbered as in the picture of the cycle. */
export function drawEdges(frame: PlotFrame, edges: readonly DrawnEdge[]): void {
  const { ctx } = frame;
  ctx.save();
  const middles = edges.map((edge) => drawArrow(frame, edge));
  edges.forEach((edge, i) => drawLabel(frame, edge, middles[i]!));
  ctx.restore();
}

/** Returns the middle of the arrow. */
function drawArrow(frame: PlotFrame, { from, to, type }: DrawnEdge): Point {
  const { ctx, theme } = frame;
  const isLevel = from.y === to.y;
  // 1 is downward. In one row, an arrow to the right runs above the bars and one to the left below them.
  const leaves = (isLevel ? to.x < from.x : to.y > from.y) ? 1 : -1;
  const arrives = isLevel ? -leaves : leaves;
  const [x0, x1] = anchors(frame, from, to, leaves === 1 ? 0.3 : 0.7);
  const y0 = leaves === 1 ? from.y + from.height + GAP : from.y - GAP;
  const tip = arrives === 1 ? to.y - GAP : to.y + to.height + GAP;
  const y1 = tip - arrives * HEAD;
  const bend = isLevel ? SWING : Math.max(Math.abs(y1 - y0) / 2, 6);
  const [c0, c1] = [y0 + leaves * bend, y1 - arrives * bend];
  ctx.beginPath();
  ctx.moveTo(x0, y0);
  ctx.bezierCurveTo(x0, c0, x1, c1, x1, y1);
  ctx.setLineDash(type === 'process' || type === 'realtime' ? [5, 3] : []);
  ctx.strokeStyle = ctx.fillStyle = theme.edges[type];
  ctx.lineWidth = 2;
  ctx.stroke();
  ctx.beginPath();
  ctx.moveTo(x1, tip);
  ctx.lineTo(x1 - 5, y1);
  ctx.lineTo(x1 + 5, y1);
  ctx.fill();
  const y = (y0 + 3 * c0 + 3 * c1 + y1) / 8;
  // On a short arrow the label would hide the head.
  const isShort = Math.abs(x1 - x0) < 90 && Math.abs(tip - y0) < 44 && !isLevel;
  return isShort
    ? { x: leaves === 1 ? Math.min(x0, x1) - 32 : Math.max(x0, x1) + 32, y }
    : { x: (x0 + x1) / 2, y };
}

/** Where an arrow meets its bars: at `share` of their overlap, or else of each, so that two opposite arrows stay apart. */
function anchors({ left, right }: PlotFrame, from: Box, to: Box, share: number): [number, number] {
  const at = (begin: number, end: number): number => {
    const [a, b] = end < left || begin > right ? [begin, end] : [Math.max(begin, left), Math.min(end, right)];
    return a + (b - a) * share;
  };
  const [begin, end] = [Math.max(from.x, to.x), Math.min(from.x + from.width, to.x + to.width)];
  if (end - begin > 30) return [at(begin, end), at(begin, end)];
  return [at(from.x, from.x + from.width), at(to.x, to.x + to.width)];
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
