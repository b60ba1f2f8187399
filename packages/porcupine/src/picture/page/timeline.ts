import { drawChoice, drawEdges, h, OperationPane, outline } from '../../page/index.ts';
import type { Box, Description, Point, Shown, Spot } from '../../page/index.ts';
import type { OrderData } from '../data.ts';
import type { Context } from './context.ts';
import { describeAnnotation, describeOperation, describeTransaction } from './describe.ts';
import { drawAnnotations, drawProcessAnnotations } from './draw-annotations.ts';
import {
  drawAxis,
  drawGutter,
  drawRules,
  drawShades,
  drawViolationBands,
  drawViolationFlags,
} from './draw-background.ts';
import { drawLabels, drawOperations, veilOthers } from './draw-operations.ts';
import { drawPath, drawPoints } from './draw-points.ts';
import * as format from './format.ts';
import { boxOf, rowTop } from './frame.ts';
import type { Frame } from './frame.ts';
import { targetAt } from './hit.ts';
import type { Target } from './hit.ts';
import { axisHeight, gutter, layOut, padRight } from './layout.ts';
import type { Layout } from './layout.ts';
import { placeOf, textOf } from './model.ts';

/** The main view of the history. Its rows can be scrolled. */
export class Timeline extends OperationPane<Target> {
  readonly element: HTMLElement;
  readonly context: Context;
  readonly #scroller: HTMLElement;
  readonly #spacer: HTMLElement;
  #layout: Layout;
  #cursor: number | undefined;

  constructor(context: Context) {
    super(context.view, gutter, padRight, labelOf(context));
    this.context = context;
    this.#layout = layOut(context, window.innerHeight);
    this.#spacer = h('div');
    this.#scroller = h(
      'div',
      { class: 'scroller', on: { scroll: () => this.redraw() } },
      h('div', { class: 'sticky' }, this.canvas, this.overlay),
      this.#spacer,
    );
    this.element = h('div', { class: 'timeline' }, this.#scroller, this.tooltip.element, this.live);
    context.on('theme', () => this.drawNow());
    context.on('filter', () => this.#relayOut());
    new ResizeObserver(() => this.#resize()).observe(this.element);
  }

  get layout(): Layout {
    return this.#layout;
  }

  scrollRows(pixels: number): void {
    this.#scroller.scrollTop += pixels;
  }

  /** Scrolls to the first of the rows that these operations are in. */
  revealOperations(numbers: readonly number[]): void {
    const rows = numbers.flatMap((number) => this.context.spotOf(number)?.row ?? []);
    if (rows.length > 0) this.revealRow(Math.min(...rows));
  }

  protected beginOf(number: number): number {
    return this.context.axis.begin(number);
  }

  protected spotOf(number: number): Spot | undefined {
    return this.context.spotOf(number);
  }

  protected boxOf(number: number): Box | undefined {
    return boxOf(this.#frame(), number);
  }

  protected firstStepAt(): number {
    return this.view.from;
  }

  protected revealRow(row: number): void {
    const { rowHeight, top, height } = this.#layout;
    const y = row * rowHeight;
    const scroll = this.#scroller.scrollTop;
    if (y < scroll) this.#scroller.scrollTop = y;
    else if (y + 2 * rowHeight > scroll + height - top) {
      this.#scroller.scrollTop = y + 2 * rowHeight - (height - top);
    }
  }

  #resize(): void {
    this.#relayOut();
    this.drawNow();
  }

  #relayOut(): void {
    this.#layout = layOut(this.context, window.innerHeight);
    const { full, height } = this.#layout;
    this.#scroller.style.height = `${height}px`;
    this.#spacer.style.height = `${full}px`;
    this.width = this.#scroller.clientWidth;
    if (this.pinned?.kind === 'operation' && this.context.spotOf(this.pinned.number) === undefined)
      this.unpin();
    this.redraw();
  }

  #frame(ctx: CanvasRenderingContext2D | null = null): Frame {
    const { context } = this;
    const { theme } = context;
    const scroll = this.#scroller.scrollTop;
    return { ...this.frameOf(ctx, theme), theme, context, layout: this.#layout, scroll };
  }

  protected targetAt({ x, y }: Point): Target | undefined {
    return targetAt(this.#frame(), x, y);
  }

  protected moveCursor(place: number | undefined): void {
    this.#cursor = place;
  }

  protected drawPicture(): void {
    const { height, top } = this.#layout;
    const frame = this.#frame(this.wipe(this.canvas, height));
    const { context } = this;
    drawAxis(frame);
    drawGutter(frame);
    this.within(frame, axisHeight, height, () => {
      drawShades(frame);
      drawViolationBands(frame);
      drawAnnotations(frame);
    });
    this.within(frame, top, height, () => {
      drawRules(frame);
      drawOperations(frame);
      drawPoints(frame);
      drawProcessAnnotations(frame);
      const order = this.#loneOrder();
      if (order !== undefined) drawPath(frame, order);
      drawLabels(frame);
      for (const partition of context.model.violations) this.#markViolation(frame, partition);
    });
    // Extend the clipping area upwards, because arrows between bars of the first row curve above that row.
    this.within(frame, top - 6, height, () => this.#markExample(frame));
    this.within(frame, 0, height, () => drawViolationFlags(frame));
  }

  #markViolation(frame: Frame, partition: number): void {
    this.#mark(frame, this.context.model.data.partitions[partition]!.violation!.operations);
  }

  /**
   * Marks the selected anomaly and draws its edges. If no anomaly is selected, marks the transactions of all anomalies
   * that the level forbids.
   */
  #markExample(frame: Frame): void {
    const { model, filter, selection } = this.context;
    if (filter.example === undefined) {
      this.#mark(
        frame,
        model.examples.flatMap(({ isForbidden, operations }) => (isForbidden ? operations : [])),
      );
      return;
    }
    const { operations, edges } = model.examples[filter.example]!;
    this.#mark(frame, filter.edge === undefined ? operations : edges[filter.edge]!.operations);
    const drawn = edges.flatMap(({ type, operations: ends }, position) => {
      const [from, to] = ends.map((number) =>
        selection.mask[number] === 1 ? boxOf(frame, number) : undefined,
      );
      const isShown = from !== undefined && to !== undefined && (filter.edge ?? position) === position;
      return isShown ? [{ from, to, type, position }] : [];
    });
    drawEdges(frame, drawn);
  }

  /** Marks the given operations if they are in view and match the filter. */
  #mark(frame: Frame, operations: readonly number[]): void {
    this.mark(frame, operations, (number) => {
      const box = this.context.selection.mask[number] === 1 ? boxOf(frame, number) : undefined;
      return box === undefined || box.x > frame.right || box.x + box.width < frame.left ? undefined : box;
    });
  }

  protected calloutOf(number: number): string {
    const { model } = this.context;
    // A transaction is labelled only with its name, because a list of its steps would cover the arrows.
    const text = model.noun === 'operation' ? textOf(model, number) : `T${model.data.operations.id[number]}`;
    return format.clip(text, 40);
  }

  /**
   * Returns the order that is shown by default. It is the main order of the only partition, or of the partition that
   * the filter selects.
   */
  #loneOrder(): OrderData | undefined {
    const { model, filter } = this.context;
    const { partitions } = model.data;
    const lone = filter.partition ?? (partitions.length === 1 ? 0 : undefined);
    return lone === undefined || this.#orderAsked() !== undefined ? undefined : partitions[lone]?.orders[0];
  }

  /** Returns the order that contains the operation which is pinned or under the pointer. */
  #orderAsked(): OrderData | undefined {
    const number = this.shownOperation;
    return number === undefined ? undefined : placeOf(this.context.model, number)?.order;
  }

  protected drawOverlay(): void {
    const { height, top } = this.#layout;
    const frame = this.#frame(this.wipe(this.overlay, height));
    if (this.choosing !== undefined) drawChoice(frame, this.choosing, height);
    this.#drawCursor(frame);
    const asked = this.#orderAsked();
    const number = this.shownOperation;
    this.within(frame, top, height, () => {
      if (number !== undefined) this.#veilOthers(frame, number);
      if (asked !== undefined) drawPath(frame, asked);
      const box = number === undefined ? undefined : boxOf(frame, number);
      if (box !== undefined) outline(frame, box, frame.theme.ink);
    });
  }

  /** If several partitions are shown, dims all except the partition of this operation. */
  #veilOthers(frame: Frame, number: number): void {
    const { model, filter } = this.context;
    if (model.data.partitions.length < 2 || filter.partition !== undefined) return;
    veilOthers(frame, model.partition[number]!);
  }

  #drawCursor({ ctx, theme, layout, left, from, to, scale }: Frame): void {
    if (this.#cursor === undefined || this.#cursor < from || this.#cursor > to) return;
    ctx.fillStyle = theme.ink3;
    ctx.fillRect(Math.round(left + (this.#cursor - from) * scale), axisHeight - 8, 1, layout.height);
  }

  protected describe(target: Target): Description {
    if (target.kind === 'annotation') return describeAnnotation(this.context, target.annotation);
    const describe = this.context.model.noun === 'operation' ? describeOperation : describeTransaction;
    return describe(this.context, target.number);
  }

  protected identify(target: Target): unknown {
    return target.kind === 'operation' ? target.number : target.annotation;
  }

  /**
   * A tooltip that is pinned to an operation follows the operation's bar, but stops at the edge of the plotted area.
   */
  protected follow({ target, point }: Shown<Target>): Point {
    const frame = this.#frame();
    const spot = target.kind === 'operation' ? this.context.spotOf(target.number) : undefined;
    const box = target.kind === 'operation' ? boxOf(frame, target.number) : undefined;
    if (spot === undefined || box === undefined) return point;
    const { layout } = frame;
    return {
      x: this.cardXOf(box),
      y: Math.min(Math.max(rowTop(frame, spot.row), 0) + layout.rowHeight, layout.height),
    };
  }
}

function labelOf({ model, rows }: Context): string {
  const { verdict, partitions } = model.data;
  if (model.noun === 'transaction')
    return `${format.plural(model.count, 'transaction')} in ${format.plural(rows.length, 'lane')}; verdict ${verdict}.`;
  return (
    `${format.plural(model.count, 'operation')} in ${format.plural(rows.length, 'lane')}` +
    ` and ${format.plural(partitions.length, 'partition')}; verdict ${verdict}.` +
    ` ${format.plural(model.violations.length, 'violation')}, described above.`
  );
}
