import type { CutLink } from '../../api/live/live-feed.ts';
import {
  along,
  contains,
  crosses,
  distance,
  endOf,
  exitOf,
  lengthOf,
  overlap,
  padded,
  squareAt,
  truncate,
} from './geometry.ts';
import type { Box, Path, Point } from './geometry.ts';
import type { Label, Layout, PlacedNode } from './layout.ts';
import { textWidth } from './text-width.ts';

/** A cut link between two nodes that are drawn in the same group (a `Side` of the layout). */
export interface BrokenLink {
  readonly link: CutLink;
  /** Whether messages still pass from `link.to` to `link.from`. */
  readonly isOneWay: boolean;
  readonly mark: Box;
  /** The paths to the edge of the mark, from `link.from` and from `link.to`. */
  readonly halves: readonly [Path, Path];
}

export interface Arrow<Message> {
  readonly message: Message;
  readonly path: Path;
  /** Whether the arrow ends at a cut or a divider instead of reaching its receiver. */
  readonly isStopped: boolean;
  /** Null if the message has no label, or there is no room for it. */
  readonly label: Label | null;
}

export const MARK_SIZE = 16;
export const LABEL_FONT = 11;
/** The space between a box and the end of a line. */
const CLEARANCE = 3;
/** Arrows are shifted this far to the right, so that arrows in opposite directions do not cover each other. */
const LANE = 6;
/** The places along a path that are tried for a mark or a label, the best first. */
const SHARES = [0.5, 0.4, 0.6, 0.3, 0.7, 0.22, 0.78, 0.14, 0.86];
/** The offsets along a divider that are tried when an arrow's straight path would cross a node. */
const DETOURS = [0, 30, -30, 60, -60, 90, -90, 130, -130, 170, -170, 220, -220];

/**
 * The path between the edges of two nodes on the same side, shifted `offset` pixels to the right. If a third node is in
 * the way, the path bends towards the side's vertical axis. The layout keeps that axis free below the top node.
 */
export function pathBetween(layout: Layout, from: PlacedNode, to: PlacedNode, offset = 0): Path {
  const scale = offset / distance(from, to);
  const shifted = ({ x, y }: Point): Point => ({
    x: x + (from.y - to.y) * scale,
    y: y + (to.x - from.x) * scale,
  });
  const others = [...layout.nodes.values()].filter((node) => node !== from && node !== to);
  const isClear = (start: Point, end: Point): boolean => !others.some((node) => crosses(node, start, end));
  const [first, last] = [padded(from, CLEARANCE), padded(to, CLEARANCE)];
  const [start, end] = [shifted(from), shifted(to)];
  if (isClear(from, to)) return [exitOf(first, start, end), exitOf(last, end, start)];
  const middle = along(from, to, 0.5);
  const onAxis = { x: from.area.x, y: middle.y };
  const bends = [0.3, 0.6, 1].map((share) => along(middle, onAxis, share));
  const bend = shifted(bends.find((point) => isClear(from, point) && isClear(point, to)) ?? onAxis);
  return [exitOf(first, start, bend), bend, exitOf(last, end, bend)];
}

/**
 * Places the cuts that no divider shows: one-way cuts, and the cuts of partitions such as a bridge or a ring, in which
 * the nodes are still connected indirectly.
 */
export function routeCuts(layout: Layout, cut: readonly CutLink[]): readonly BrokenLink[] {
  const nodes = [...layout.nodes.values()];
  const broken: BrokenLink[] = [];
  for (const link of cut) {
    const [from, to] = [layout.nodes.get(link.from), layout.nodes.get(link.to)];
    if (from === undefined || to === undefined || from === to || from.area !== to.area) continue;
    if (broken.some((other) => joins(other.link, link))) continue;
    const path = pathBetween(layout, from, to);
    const length = lengthOf(path);
    const markAt = (at: number): Box => squareAt(endOf(truncate(path, at)), MARK_SIZE);
    // Neither the middle of a straight path nor the corner of a bent path is ever hidden behind a node.
    const safe = path.length === 2 ? length / 2 : lengthOf(path.slice(0, 2));
    const taken = [...nodes, ...broken.map(({ mark }) => mark)];
    const places = [safe, ...SHARES.map((share) => share * length)];
    const at = places.find((place) => !taken.some((box) => overlap(box, markAt(place)))) ?? safe;
    broken.push({
      link,
      isOneWay: !cut.some((back) => back.from === link.to && back.to === link.from),
      mark: markAt(at),
      halves: [truncate(path, at - MARK_SIZE / 2), truncate(path.toReversed(), length - at - MARK_SIZE / 2)],
    });
  }
  return broken;
}

/** Whether two links are between the same nodes, in either direction. */
export function joins(a: CutLink, b: CutLink): boolean {
  return (a.from === b.from && a.to === b.to) || (a.from === b.to && a.to === b.from);
}

/**
 * Routes the arrows of messages. Only the newest message on each link is drawn, and only the newest message from each
 * sender to another side. An arrow stops at a cut, and labels are placed so that they cover nothing.
 */
export function routeMessages<Message extends CutLink>(
  layout: Layout,
  broken: readonly BrokenLink[],
  messages: readonly Message[],
  labelOf: (message: Message) => string,
): readonly Arrow<Message>[] {
  const taken: Box[] = [...layout.nodes.values(), ...layout.titles, ...broken.map(({ mark }) => mark)];
  const wayOf = ({ from, to }: Message): string => {
    const area = layout.nodes.get(to)?.area;
    return JSON.stringify([from, area === layout.nodes.get(from)?.area ? to : area]);
  };
  const newest = new Map(messages.map((message) => [wayOf(message), message]));
  return [...newest.values()].flatMap((message) => {
    const [from, to] = [layout.nodes.get(message.from), layout.nodes.get(message.to)];
    if (from === undefined || to === undefined || from === to) return [];
    const stopped = from.area === to.area ? pathToMark(broken, message) : pathToDivider(layout, from, to);
    const path = stopped ?? pathBetween(layout, from, to, LANE);
    const label = placeLabel(labelOf(message), path, from.area, taken);
    if (label !== null) taken.push(label);
    return [{ message, path, isStopped: stopped !== null, label }];
  });
}

/** The path of a message up to the mark of its cut link, or null if the link is not cut in the message's direction. */
function pathToMark(broken: readonly BrokenLink[], message: CutLink): Path | null {
  const cut = broken.find(({ link }) => joins(link, message));
  if (cut === undefined) return null;
  if (cut.link.from === message.from) return cut.halves[0];
  return cut.isOneWay ? null : cut.halves[1];
}

function pathToDivider(layout: Layout, from: PlacedNode, to: PlacedNode): Path {
  const area = padded(from.area, -CLEARANCE);
  const isVertical = to.area.y === from.area.y;
  const direct = exitOf(area, from, isVertical ? { x: to.x, y: from.y } : { x: from.x, y: to.y });
  const obstacles = [...layout.nodes.values(), ...layout.titles].filter((box) => box !== from);
  const end =
    DETOURS.map((shift) =>
      isVertical ? { ...direct, y: direct.y + shift } : { ...direct, x: direct.x + shift },
    )
      .filter((point) => contains(area, squareAt(point, 0)))
      .find((point) => !obstacles.some((box) => crosses(padded(box, CLEARANCE), from, point))) ?? direct;
  return [exitOf(padded(from, CLEARANCE), from, end), end];
}

function placeLabel(text: string, path: Path, area: Box, taken: readonly Box[]): Label | null {
  if (text === '') return null;
  const width = textWidth(text, LABEL_FONT) + 4;
  // A label must leave both ends of its arrow visible.
  const obstacles = [squareAt(path[0] as Point, 8), squareAt(endOf(path), 18), ...taken];
  const length = lengthOf(path);
  for (const share of SHARES) {
    const label = { ...endOf(truncate(path, share * length)), width, height: 16, text };
    if (contains(area, label) && !obstacles.some((other) => overlap(other, label))) return label;
  }
  return null;
}
