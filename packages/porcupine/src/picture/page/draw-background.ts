import { fade, ticks, toSpan, toX } from '../../page/index.ts';
import * as format from './format.ts';
import { rowsInSight, rowTop } from './frame.ts';
import type { Frame } from './frame.ts';
import { axisHeight, gutter, padRight } from './layout.ts';
import { info, laneName } from './model.ts';
import { colourOf } from './annotations.ts';

/** Shades all lanes for the duration of each fault, to show which operations ran during it. */
export function drawShades(frame: Frame): void {
  const { ctx, context, layout } = frame;
  for (const annotation of context.annotations) {
    const { data, from, to } = annotation;
    if (data.kind !== 'fault' || data.process !== null || from === to) continue;
    const span = toSpan(frame, from, to);
    if (span === undefined) continue;
    ctx.fillStyle = fade(colourOf(context.theme, annotation), 0.075);
    ctx.fillRect(span.x, axisHeight, span.width, layout.height);
  }
}

/** A faint band under each violation. */
export function drawViolationBands(frame: Frame): void {
  const { ctx, context, layout } = frame;
  const { theme } = context;
  ctx.fillStyle = fade(theme.alarm, 0.07);
  for (const { from, to } of marksShown(frame)) {
    const span = toSpan(frame, from, to);
    if (span !== undefined) ctx.fillRect(span.x, axisHeight, span.width, layout.height);
  }
}

/** Draws a flag on the axis for each violation. If flags would overlap, only the first is drawn. */
export function drawViolationFlags(frame: Frame): void {
  const { ctx, context } = frame;
  const { theme } = context;
  ctx.font = `600 10.5px ${theme.font}`;
  ctx.textBaseline = 'middle';
  ctx.textAlign = 'left';
  let free = -Infinity;
  const flags = marksShown(frame).sort((a, b) => a.from - b.from);
  for (const { kind, from, to } of flags) {
    const span = toSpan(frame, from, to);
    if (span === undefined) continue;
    ctx.fillStyle = theme.alarm;
    ctx.fillRect(span.x, axisHeight - 6, span.width, 4);
    const width = ctx.measureText(kind).width + 10;
    if (span.x < free || span.x + width > frame.right) continue;
    ctx.fillRect(span.x, 1, width, 15);
    ctx.fillStyle = theme.surface;
    ctx.fillText(kind, span.x + 5, 9);
    free = span.x + width + 4;
  }
}

/** The positions on the axis of the violations that the filter selects. */
function marksShown(frame: Frame): { kind: string; from: number; to: number }[] {
  const { model, filter, axis } = frame.context;
  const examples = model.examples.filter(({ isForbidden }, i) =>
    filter.example === undefined ? isForbidden : i === filter.example,
  );
  const end = (number: number): number =>
    model.outcome[number] === info ? axis.begin(number) : axis.finish(number);
  return [
    ...violationsShown(frame).map((partition) => ({
      kind: labelOf(model.data.partitions[partition]!.violation!.kind),
      ...extentOf(frame, partition),
    })),
    ...examples.map(({ name, core }) => ({
      kind: name,
      from: Math.min(...core.map((number) => axis.begin(number))),
      to: Math.max(...core.map(end)),
    })),
  ];
}

/** If nothing later shows the update, a history cannot tell whether the update was lost or the read was stale. */
function labelOf(kind: string): string {
  return kind === 'lost-write' || kind === 'lost-append' ? 'stale or lost' : kind;
}

/** The violations in the partitions that the filter selects. */
function violationsShown({ context: { model, filter } }: Frame): readonly number[] {
  const { partition } = filter;
  return partition === undefined ? model.violations : model.violations.filter((each) => each === partition);
}

function extentOf({ context: { model, axis } }: Frame, partition: number): { from: number; to: number } {
  const { operations, culprit } = model.data.partitions[partition]!.violation!;
  return { from: Math.min(...operations.map((number) => axis.begin(number))), to: axis.finish(culprit) };
}

/** The axis and its grid. */
export function drawAxis(frame: Frame): void {
  const { ctx, context, layout } = frame;
  const { theme, axis } = context;
  const { step, at } = ticks(frame.from, frame.to, (frame.right - frame.left) / 110);
  ctx.font = `11px ${theme.font}`;
  ctx.textAlign = 'center';
  ctx.textBaseline = 'middle';
  for (const place of at) {
    if (place < 0 || place > axis.end || (axis.scale === 'order' && place % 1 !== 0)) continue;
    const x = Math.round(toX(frame, place)) + 0.5;
    ctx.fillStyle = theme.lineSoft;
    ctx.fillRect(x - 0.5, axisHeight - 5, 1, layout.height);
    ctx.fillStyle = theme.ink2;
    const text = labelAt(frame, place, step);
    const half = ctx.measureText(text).width / 2;
    ctx.fillText(text, Math.min(x, frame.right + padRight - half), 13);
  }
  ctx.fillStyle = theme.line;
  ctx.fillRect(frame.left, axisHeight - 1, frame.right - frame.left, 1);
}

/**
 * Returns the label for a position on the axis. On the `time` scale, this is the time. On the `order` scale, it is the
 * point of the history at that position.
 */
export function labelAt({ context: { axis, model } }: Frame, place: number, step: number): string {
  if (axis.scale === 'time') return format.moment(place, step);
  // The axis has a margin before the first point and after the last one.
  const point = place < 0.5 ? undefined : model.points[axis.rankAt(place - 0.5)];
  // A transaction without an invocation is given an artificial end at a fractional point. No event happened there, so
  // the point gets no label.
  if (point === undefined || (model.noun === 'transaction' && point % 1 !== 0)) return '';
  return String(Math.round(point * 100) / 100);
}

/** Draws the names of the lanes and processes in the left margin. */
export function drawGutter(frame: Frame): void {
  const { ctx, context, layout } = frame;
  for (const { lane, row, top, height } of layout.annotations) {
    if (row === 0) drawLabel(frame, format.visible(lane.label), top + height / 2);
  }
  ctx.save();
  ctx.beginPath();
  ctx.rect(0, layout.top, gutter, layout.height - layout.top);
  ctx.clip();
  const { first, last } = rowsInSight(frame);
  for (let row = first; row < last; row++) {
    const { label, process } = context.rows[row]!;
    const top = rowTop(frame, row);
    if (label !== '') {
      ctx.fillStyle = context.theme.lineSoft;
      ctx.fillRect(8, Math.round(top), gutter - 8, 1);
      drawLabel(frame, laneName(context.model, process), top + layout.rowHeight / 2);
    }
  }
  ctx.restore();
}

/** Hair lines between the lanes of processes. */
export function drawRules(frame: Frame): void {
  const { ctx, context } = frame;
  const { first, last } = rowsInSight(frame);
  ctx.fillStyle = context.theme.lineSoft;
  for (let row = first; row <= last; row++) {
    if (context.rows[row]?.label !== '')
      ctx.fillRect(frame.left, Math.round(rowTop(frame, row)), frame.right - frame.left, 1);
  }
}

function drawLabel({ ctx, context: { theme } }: Frame, text: string, middle: number): void {
  ctx.fillStyle = theme.ink2;
  ctx.font = `11px ${theme.font}`;
  ctx.textAlign = 'right';
  ctx.textBaseline = 'middle';
  ctx.fillText(format.clip(text, 24), gutter - 10, middle + 0.5, gutter - 12);
}
