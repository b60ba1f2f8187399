import type { Box, Point } from './geometry.ts';
import { shorten, textWidth } from './text-width.ts';

/** The sizes of a node's box and its contents, in pixels. */
export interface NodeSize {
  readonly minWidth: number;
  readonly height: number;
  /** The radius of the shape that shows the role. */
  readonly radius: number;
  readonly nameFont: number;
  /** The minimum space between two boxes, which is needed to draw the link between them. */
  readonly gap: number;
}

const LARGE: NodeSize = { minWidth: 112, height: 104, radius: 26, nameFont: 14, gap: 36 };
const SMALL: NodeSize = { minWidth: 96, height: 88, radius: 21, nameFont: 12, gap: 26 };
const MIN_WIDTH_FOR_LARGE = 520;
const MAX_NODE_WIDTH = 160;
/** A narrower picture is laid out at this width, and scaled down. */
const MIN_WIDTH = 280;
const NAME_PADDING = 10;
const MESSAGE_SPACE = 70;
const TITLE_HEIGHT = 26;
export const TITLE_FONT = 12;

/** Nodes that are drawn together. */
export interface Side {
  readonly nodes: readonly string[];
  /** Shown only if there are several sides. */
  readonly title: string;
}

export interface PlacedNode extends Box {
  /** The name, shortened to fit. */
  readonly label: string;
  /** The part of the picture that belongs to the node's side. Its inner edges are the dividers. */
  readonly area: Box;
}

export interface Label extends Box {
  readonly text: string;
}

export interface Layout {
  readonly width: number;
  readonly height: number;
  readonly size: NodeSize;
  readonly nodes: ReadonlyMap<string, PlacedNode>;
  readonly titles: readonly Label[];
  /** The lines between the sides. */
  readonly dividers: readonly (readonly [from: Point, to: Point])[];
}

/**
 * Places each side's nodes on an ellipse, and places the sides next to each other, in several rows if necessary. Boxes
 * never overlap. If they do not fit, the picture grows beyond `wantedHeight`.
 */
export function layOut(sides: readonly Side[], wantedWidth: number, wantedHeight: number): Layout {
  const width = Math.max(MIN_WIDTH, wantedWidth);
  if (width >= MIN_WIDTH_FOR_LARGE) {
    const large = layOutWith(LARGE, sides, width, wantedHeight);
    if (large.height <= wantedHeight + 1) return large;
  }
  return layOutWith(SMALL, sides, width, wantedHeight);
}

function layOutWith(size: NodeSize, sides: readonly Side[], width: number, wantedHeight: number): Layout {
  const isSplit = sides.length > 1;
  const margin = isSplit ? size.gap * 0.75 : 4;
  const titleHeight = isSplit ? TITLE_HEIGHT : 0;
  const longest = Math.max(0, ...sides.flatMap(({ nodes }) => nodes.map((n) => textWidth(n, size.nameFont))));
  const nodeWidth = Math.min(
    Math.max(size.minWidth, Math.ceil(longest) + NAME_PADDING),
    MAX_NODE_WIDTH,
    (width - size.gap) / 2 - margin,
  );
  const minWidthOf = ({ nodes }: Side): number =>
    2 * margin + (nodes.length > 2 ? 2 * nodeWidth + size.gap : nodeWidth);
  const rows = wrap(sides, minWidthOf, width);
  const nodes = new Map<string, PlacedNode>();
  const titles: Label[] = [];
  const dividers: [Point, Point][] = [];
  // Each row reserves space for the messages that stop at the divider below it, except for the lowest row, which has no
  // such divider.
  const frameHeight = (row: number): number => titleHeight + 8 + (row < rows.length - 1 ? margin : 0);
  const planned = rows.map((row, position) => {
    const spare = (width - sum(row.map(minWidthOf))) / sum(row.map((side) => side.nodes.length + 1));
    const cells = row.map((side) => {
      const cellWidth = minWidthOf(side) + spare * (side.nodes.length + 1);
      const isColumn = side.nodes.length === 2 && row.length > 1;
      // Reserve some of the spare width for the messages that stop at the divider.
      const inset = row.length > 1 ? Math.min(MESSAGE_SPACE, (cellWidth - minWidthOf(side)) / 2.5) : 0;
      const ring = ringOf(side.nodes.length, isColumn, cellWidth - 2 * (margin + inset), nodeWidth, size);
      return { side, cellWidth, ring };
    });
    const minHeight =
      frameHeight(position) + size.height + Math.max(...cells.map(({ ring }) => ring.minSpan));
    return { cells, minHeight };
  });
  const spareHeight =
    Math.max(0, wantedHeight - sum(planned.map(({ minHeight }) => minHeight))) / rows.length;
  let top = 0;
  for (const [position, { cells, minHeight }] of planned.entries()) {
    const height = minHeight + spareHeight;
    const span = height - frameHeight(position) - size.height;
    if (top > 0)
      dividers.push([
        { x: 0, y: top },
        { x: width, y: top },
      ]);
    let left = 0;
    for (const { side, cellWidth, ring } of cells) {
      const area = { x: left + cellWidth / 2, y: top + height / 2, width: cellWidth, height };
      if (left > 0)
        dividers.push([
          { x: left, y: top },
          { x: left, y: top + height },
        ]);
      if (isSplit) {
        const text = shorten(side.title, TITLE_FONT, cellWidth - 4);
        titles.push({ text, x: area.x, y: top + 15, width: textWidth(text, TITLE_FONT), height: 16 });
      }
      const middle = top + titleHeight + 4 + (span + size.height) / 2;
      for (const [index, { x, y }] of ring.points(span).entries()) {
        const name = side.nodes[index] as string;
        const label = shorten(name, size.nameFont, nodeWidth - NAME_PADDING);
        nodes.set(name, { x: area.x + x, y: middle + y, width: nodeWidth, height: size.height, label, area });
      }
      left += cellWidth;
    }
    top += height;
  }
  return { width, height: top, size, nodes, titles, dividers };
}

function wrap(sides: readonly Side[], widthOf: (side: Side) => number, width: number): Side[][] {
  const rows: Side[][] = [];
  for (const side of sides) {
    const row = rows.at(-1);
    if (row !== undefined && sum([...row, side].map(widthOf)) <= width) row.push(side);
    else rows.push([side]);
  }
  return rows;
}

interface Ring {
  /** The least vertical distance between the centres of the highest and the lowest box. */
  readonly minSpan: number;
  /** The centres of the boxes around (0, 0), clockwise from the top, within a vertical span. */
  readonly points: (span: number) => readonly Point[];
}

/** Arranges boxes on an ellipse, as levels of two boxes each. If the count is odd, the top level has a single box. */
function ringOf(count: number, isColumn: boolean, width: number, nodeWidth: number, size: NodeSize): Ring {
  const [pitchX, pitchY] = [nodeWidth + size.gap, size.height + size.gap];
  const angles = isColumn
    ? [0, Math.PI]
    : Array.from(
        { length: Math.ceil(count / 2) },
        (_, level) => (Math.PI * (2 * level + 1 - (count % 2))) / count,
      );
  const radius = Math.min((width - nodeWidth) / 2, pitchX * (0.5 + count / 4.5));
  const widest = Math.max(0.5, ...angles.map(Math.sin));
  const xs = angles.map((angle) =>
    isColumn || angle === 0 ? 0 : Math.max(pitchX / 2, (radius * Math.sin(angle)) / widest),
  );
  // Adjacent levels whose boxes do not overlap horizontally need only half the usual vertical distance. Levels that are
  // two steps apart then still have the full distance between them.
  const steps = xs
    .slice(1)
    .map((x, level) => (Math.abs(x - (xs[level] as number)) < pitchX ? pitchY : pitchY / 2));
  const minSpan = sum(steps);
  const points = (span: number): Point[] => {
    const stretch = minSpan === 0 ? 0 : Math.min(span / minSpan, count < 4 ? (1.7 * pitchY) / minSpan : 2);
    const levels = xs.map((x, level) => ({ x, y: stretch * (sum(steps.slice(0, level)) - minSpan / 2) }));
    const left = levels.filter(({ x }) => x > 0).map(({ x, y }) => ({ x: -x, y }));
    return count % 2 === 1 || isColumn
      ? [...levels, ...left.reverse()]
      : [...left.slice(0, 1), ...levels, ...left.slice(1).reverse()];
  };
  return { minSpan, points };
}

function sum(numbers: readonly number[]): number {
  return numbers.reduce((total, each) => total + each, 0);
}
