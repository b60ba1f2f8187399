import { h, svg } from './dom.ts';

const left = 84;
const right = 24;
const rowHeight = 44;
const barHeight = 26;
const bandHeight = 20;
/** The space between the last moment and the end of the open intervals. */
const openRoom = 40;

export interface Interval {
  readonly process: number;
  readonly from: number;
  /** Ignored if the interval is open. */
  readonly to: number;
  readonly isOpen: boolean;
  readonly text: string;
  /** The CSS classes that set its colours. */
  readonly mark: string;
  readonly visit: () => void;
}

/** A position at which something begins or ends. Its label is drawn above it if there is enough space. */
export interface IntervalMoment {
  readonly at: number;
  readonly label: string;
}

/** A period, such as a fault, that is shaded behind the intervals. */
export interface IntervalBand {
  readonly from: number;
  readonly to: number;
  readonly label: string;
  /** The CSS class that sets its colour. */
  readonly mark: string;
}

interface IntervalPicture {
  readonly intervals: readonly Interval[];
  /** The moments, in ascending order. */
  readonly moments: readonly IntervalMoment[];
  /** The relative distances between the moments, in any unit. By default they are evenly spaced. */
  readonly gaps?: readonly number[];
  readonly bands?: readonly IntervalBand[];
  /** What a click does, for screen readers. */
  readonly visits: string;
}

/**
 * Draws a few operations at a large size. Each process has a row, in the order of the first calls, and all calls and
 * returns appear in their true order.
 */
export function drawIntervals(picture: IntervalPicture): HTMLElement {
  const box = h('div', { class: 'interval-picture' });
  let drawn = 0;
  new ResizeObserver(() => {
    const width = Math.max(box.clientWidth, 320);
    if (width === drawn) return;
    drawn = width;
    box.replaceChildren(draw(picture, width));
  }).observe(box);
  return box;
}

function draw(picture: IntervalPicture, width: number): SVGSVGElement {
  const { intervals, moments, bands = [] } = picture;
  const rows = rowsOf(intervals);
  const xOf = placer(picture, width);
  const head = 18;
  const top = head + bands.length * bandHeight;
  const height = top + rows.length * rowHeight + 4;
  const noun = intervals.length === 1 ? 'operation' : 'operations';
  const root = svg('svg', {
    viewBox: `0 0 ${width} ${height}`,
    width,
    height,
    role: 'group',
    'aria-label': `${intervals.length} ${noun} as intervals, one row per process`,
  });
  bands.forEach((band, row) => root.append(...drawBand(band, xOf, head + row * bandHeight, height)));
  root.append(...drawMoments(moments, xOf, head, height));
  rows.forEach(([{ process }], row) => {
    const middle = top + (row + 0.5) * rowHeight;
    root.append(
      svg('line', { x1: left - 12, x2: width - right, y1: middle, y2: middle, class: 'rule' }),
      svg('text', { x: left - 20, y: middle + 4, class: 'name' }, `process ${process}`),
    );
  });
  for (const interval of intervals) {
    const y = top + (rows.findIndex((row) => row.includes(interval)) + 0.5) * rowHeight - barHeight / 2;
    root.append(drawBar(interval, picture.visits, xOf, y, width));
  }
  return root;
}

/**
 * Assigns the intervals to rows. An open interval fills the rest of its row, so later intervals of the same process go
 * into another row.
 */
function rowsOf(intervals: readonly Interval[]): [Interval, ...Interval[]][] {
  const covers = (a: Interval, b: Interval): boolean => a.isOpen && a.from <= b.from;
  const rows: [Interval, ...Interval[]][] = [];
  for (const next of intervals) {
    const fits = (other: Interval): boolean =>
      other.process === next.process && !covers(other, next) && !covers(next, other);
    const row = rows.find((others) => others.every(fits));
    if (row === undefined) rows.push([next]);
    else row.push(next);
  }
  return rows;
}

/**
 * Returns a function that maps positions to pixels and preserves their order. A position between two moments is mapped
 * between the pixels of those moments.
 */
function placer({ moments, gaps }: IntervalPicture, width: number): (place: number) => number {
  const weights = gaps ?? moments.slice(1).map(() => 1);
  const total = weights.reduce((sum, weight) => sum + weight, 0) || 1;
  const positions = [left];
  for (const weight of weights) {
    positions.push(positions.at(-1)! + (weight / total) * (width - left - right - openRoom));
  }
  return (place) => {
    const after = moments.findIndex(({ at }) => at >= place);
    if (after === -1) return width - right;
    if (after === 0) return left;
    const [a, b] = [moments[after - 1]!.at, moments[after]!.at];
    return positions[after - 1]! + ((place - a) / (b - a)) * (positions[after]! - positions[after - 1]!);
  };
}

function drawBand(
  { from, to, label, mark }: IntervalBand,
  xOf: (place: number) => number,
  top: number,
  height: number,
): SVGElement[] {
  const x = xOf(from);
  const width = Math.max(xOf(to) - x, 2);
  return [
    svg('rect', { x, y: top, width, height: height - top, class: `shade ${mark}` }),
    svg('rect', { x, y: top, width, height: 2, class: `bar ${mark}` }),
    svg('text', { x: x + 6, y: top + 14, class: 'small' }, label),
  ];
}

/** Draws a hairline and a label for each moment. Labels that would overlap are left out. */
function drawMoments(
  moments: readonly IntervalMoment[],
  xOf: (place: number) => number,
  head: number,
  height: number,
): SVGElement[] {
  let free = -Infinity;
  return moments.flatMap(({ at, label }) => {
    const x = xOf(at);
    const line = svg('line', { x1: x, x2: x, y1: head - 4, y2: height, class: 'moment' });
    const half = label.length * 3.6;
    if (x - half < free) return [line];
    free = x + half + 6;
    return [line, svg('text', { x, y: 11, class: 'time' }, label)];
  });
}

function drawBar(
  { process, from, to, isOpen, text, mark, visit }: Interval,
  visits: string,
  xOf: (place: number) => number,
  y: number,
  width: number,
): SVGGElement {
  const x = xOf(from);
  const end = Math.max(isOpen ? width - right : xOf(to), x + 6);
  const point = `M${x} ${y}H${end - 9}L${end} ${y + barHeight / 2}L${end - 9} ${y + barHeight}H${x}Z`;
  const group = svg(
    'g',
    {
      class: `operation ${mark}`,
      tabindex: 0,
      role: 'button',
      'aria-label': `${text}, process ${process}; ${visits}`,
    },
    isOpen
      ? svg('path', { d: point, class: 'interval' })
      : svg('rect', { x, y, width: end - x, height: barHeight, rx: 4, class: 'interval' }),
    drawText(text, x, end, y + barHeight / 2 + 4.5, width),
  );
  group.addEventListener('click', visit);
  group.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    visit();
  });
  return group;
}

/** Draws the text inside the bar if it fits, and otherwise beside the bar. */
function drawText(text: string, x: number, end: number, y: number, width: number): SVGTextElement {
  const needed = text.length * 7;
  if (end - x > needed + 14) return svg('text', { x: x + 9, y, class: 'in' }, text);
  const isBefore = end + needed + 10 > width;
  return svg('text', { x: isBefore ? x - 6 : end + 7, y, class: isBefore ? 'out before' : 'out' }, text);
}
