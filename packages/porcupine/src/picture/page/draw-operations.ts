import { cellColours, Cells, fade, fitText, readableOn, toX } from '../../page/index.ts';
import type { Box } from '../../page/index.ts';
import { rowsInSight, rowTop } from './frame.ts';
import type { Frame } from './frame.ts';
import { fail, info, ok, textOf } from './model.ts';
import { drawnEnd, firstReaching } from './rows.ts';
import type { Row } from './rows.ts';

/**
 * An operation that is narrower than this many CSS pixels gets no bar. It is merged with the other operations in the
 * same pixels.
 */
const narrow = 2;
/** Bars narrower than this get no label. */
const readable = 36;
/** The maximum length over which an operation with an unknown end fades out. */
const tail = 90;

/** Draws the label in each bar. Labels go on top of everything else, so that they stay readable. */
export function drawLabels(frame: Frame): void {
  forWide(frame, readable, (number, box) => drawLabel(frame, number, box));
}

function drawLabel(frame: Frame, number: number, box: Box): void {
  const { ctx, context, left, right } = frame;
  const { model, selection, theme } = context;
  const matches = selection.mask[number] === 1;
  const plain = matches && model.outcome[number] !== info && !isHollow(frame, number);
  ctx.fillStyle = plain ? readableOn(colourOf(frame, number)) : matches ? theme.ink : theme.ink3;
  ctx.font = `${box.height < 12 ? 9.5 : 11.5}px ${theme.font}`;
  ctx.textAlign = 'left';
  ctx.textBaseline = 'middle';
  const x = Math.max(box.x, left) + 6;
  const room = Math.min(box.x + box.width, right) - x - 3;
  fitText(ctx, textOf(model, number), x, box.y + box.height / 2 + 0.5, room);
}

/** Dims all operations except those of one partition. */
export function veilOthers(frame: Frame, partition: number): void {
  const { ctx, context, layout, left, right } = frame;
  ctx.fillStyle = fade(context.theme.surface, 0.72);
  ctx.fillRect(left - 4, layout.top, right - left + 8, layout.height);
  forWide(frame, 0, (number, box) => {
    if (context.model.partition[number] !== partition) return;
    drawWide(frame, number, box.x, box.width, box.y, box.height);
    if (box.width >= readable) drawLabel(frame, number, box);
  });
}

/** Calls `act` for every visible operation that is at least `width` pixels wide. */
export function forWide(frame: Frame, width: number, act: (number: number, box: Box) => void): void {
  const { context, from, to, scale, layout } = frame;
  const { model, axis, rows } = context;
  const { first, last } = rowsInSight(frame);
  for (let at = first; at < last; at++) {
    const row = rows[at]!;
    const y = rowTop(frame, at) + layout.pad;
    for (let i = firstReaching(row, axis, from); i < row.operations.length; i++) {
      const begin = axis.begin(row.operations[i]!);
      if (begin > to) break;
      const wide = (drawnEnd(row, model, axis, i) - begin) * scale;
      if (wide < width) continue;
      act(row.operations[i]!, {
        x: toX(frame, begin),
        y,
        width: wide,
        height: layout.rowHeight - 2 * layout.pad,
      });
    }
  }
}

/**
 * Draws the operations that are in view. The cost depends on the visible operations and the number of pixels, rather
 * than on the size of the history.
 */
export function drawOperations(frame: Frame): void {
  const { first, last } = rowsInSight(frame);
  const { theme, layout } = frame;
  const cells = new Cells(frame, [...cellColours(theme), theme.alarm]);
  for (let row = first; row < last; row++) {
    drawRow(
      frame,
      frame.context.rows[row]!,
      cells,
      rowTop(frame, row) + layout.pad,
      layout.rowHeight - 2 * layout.pad,
    );
  }
}

function drawRow(frame: Frame, row: Row, cells: Cells, y: number, height: number): void {
  const { context, from, to, scale } = frame;
  const { model, axis, selection } = context;
  const { operations } = row;
  for (let i = firstReaching(row, axis, from); i < operations.length; i++) {
    const number = operations[i]!;
    const begin = axis.begin(number);
    if (begin > to) break;
    const width = (drawnEnd(row, model, axis, i) - begin) * scale;
    const x = toX(frame, begin);
    if (width >= narrow) drawWide(frame, number, x, width, y, height);
    else cells.add(x, width, selection.mask[number] === 0 ? 0 : rankOf(frame, number));
  }
  cells.paint(y, height);
}

/**
 * The rank decides which operation colours a pixel that several operations share. An operation that the search could
 * not place has the highest rank.
 */
function rankOf({ context: { model } }: Frame, number: number): number {
  return model.blocked[number] === 1 ? 4 : model.outcome[number]! + 1;
}

function drawWide(frame: Frame, number: number, x: number, width: number, y: number, height: number): void {
  const { ctx, ratio, context } = frame;
  const { model, selection } = context;
  const begin = Math.max(Math.round(x * ratio) / ratio, frame.left - 4);
  const gap = width > 6 ? 1 : 0;
  const end = Math.min(Math.max(Math.round((x + width) * ratio) / ratio - gap, begin + 1), frame.right + 4);
  if (end <= begin) return;
  const outcome = model.outcome[number]!;
  const matches = selection.mask[number] === 1;
  const colour = colourOf(frame, number);
  const hollow = isHollow(frame, number) && width > 5;
  ctx.fillStyle =
    outcome === info && matches ? openEnd(frame, colour, x, end) : hollow ? fade(colour, 0.25) : colour;
  ctx.fillRect(begin, y, end - begin, height);
  if (hollow) {
    ctx.strokeStyle = colour;
    ctx.lineWidth = 1.5;
    ctx.strokeRect(begin + 0.75, y + 0.75, Math.max(end - begin - 1.5, 0.5), height - 1.5);
  }
}

export function colourOf({ context: { model, selection, theme } }: Frame, number: number): string {
  if (selection.mask[number] === 0) return theme.dim;
  const readOnly = model.data.operations.types[model.type[number]!]!.readOnly;
  return theme.outcomes[model.outcome[number]!]![readOnly ? 0 : 1]!;
}

/**
 * A bar is hollow if its operation failed. It is also hollow if the operation is not part of the order, because it came
 * after the violation or was not checked.
 */
function isHollow({ context: { model, selection } }: Frame, number: number): boolean {
  if (selection.mask[number] === 0) return false;
  if (model.outcome[number] === fail) return true;
  return model.outcome[number] === ok && model.placed[number] === 0 && model.blocked[number] === 0;
}

/** Creates the gradient with which a bar fades out if it is unknown whether and when its operation took effect. */
function openEnd({ ctx }: Frame, colour: string, x: number, end: number): CanvasGradient {
  const paint = ctx.createLinearGradient(x, 0, Math.max(Math.min(end, x + tail), x + 1), 0);
  paint.addColorStop(0, colour);
  paint.addColorStop(1, fade(colour, 0.22));
  return paint;
}
