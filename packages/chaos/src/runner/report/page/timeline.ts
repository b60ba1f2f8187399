import {
  drawChoice,
  drawEdges,
  h,
  OperationPane,
  outline,
  reducedMotion,
  toX,
} from '@seaworthy/porcupine/page';
import type { Box, Description, EdgeType, Point, Shown, Span, Spot } from '@seaworthy/porcupine/page';
import type { Context } from './context.ts';
import { describe } from './describe.ts';
import { drawAxis, drawShades, drawTitles } from './draw-background.ts';
import { drawClocks } from './draw-clocks.ts';
import { drawFaults } from './draw-faults.ts';
import { drawGutter } from './draw-gutter.ts';
import { drawLeaders } from './draw-leaders.ts';
import { drawViolationBands, drawViolationFlags, drawNotes } from './draw-marks.ts';
import { drawOperations } from './draw-operations.ts';
import { drawCursor } from './draw-overlay.ts';
import { drawSteps } from './draw-steps.ts';
import * as format from './format.ts';
import type { Frame } from './frame.ts';
import { targetAt } from './hit.ts';
import type { Target } from './hit.ts';
import { gutter, layOut, padRight } from './lanes.ts';
import type { Lanes } from './lanes.ts';
import { coreOf, info, operationAt, operationsByIndex, type Anomaly } from './model.ts';
import { around } from './span.ts';
import { stepsOf } from './steps.ts';

/** A highlight counts as out of sight if the view spans at least this many times the highlight's duration. */
const FAR = 4;

/**
 * The transactions of an anomaly, which are emphasized in the timeline, and the anomaly's edges. An edge refers to its
 * transactions by operation number.
 */
interface Highlight {
  readonly span: Span;
  readonly mask: Uint8Array;
  readonly edges: readonly { from: number; to: number; type: EdgeType; position: number }[];
}

/** The big picture of the run. */
export class Timeline extends OperationPane<Target> {
  readonly element: HTMLElement;
  readonly context: Context;
  readonly lanes: Lanes;
  readonly #rowOf: Int32Array;
  /** Operations highlighted by "Show in the timeline" or a link. */
  #marked: readonly number[] = [];
  #highlight: Highlight | undefined;

  constructor(context: Context) {
    super(context.view, gutter, padRight, labelOf(context));
    this.context = context;
    this.lanes = layOut(context.model, context.rows);
    this.#rowOf = new Int32Array(context.model.count);
    context.rows.forEach((row, position) => {
      for (const number of row.operations) this.#rowOf[number] = position;
    });
    this.element = h(
      'div',
      { class: 'timeline' },
      this.canvas,
      this.overlay,
      this.tooltip.element,
      this.live,
    );
    context.on('theme', () => this.drawNow());
    context.on('filter', () => {
      this.#highlight = undefined;
      this.redraw();
    });
    context.on('cursor', () => this.refresh());
    new ResizeObserver(() => this.#resize()).observe(this.element);
  }

  /** All rows are always visible. */
  scrollRows(): void {}

  /** Goes to some operations and marks them. */
  showOperations(numbers: readonly number[], wanted: Span): void {
    this.#marked = numbers;
    this.#highlight = undefined;
    this.show(wanted);
    this.redraw();
    this.reveal();
  }

  /**
   * Moves the view to the transactions of an anomaly, or to the two transactions of one edge. It dims all other
   * operations and draws the edges.
   */
  highlight(anomaly: Anomaly, edge?: number): void {
    const { model, view } = this.context;
    const { operations, cycle = [] } = anomaly;
    const chosen = edge === undefined ? undefined : cycle[edge];
    const numbers = operationsByIndex(model, chosen === undefined ? operations : [chosen.from, chosen.to]);
    const core = chosen === undefined ? coreOf(model, anomaly) : numbers;
    if (core.length === 0) return;
    this.unpin();
    const mask = new Uint8Array(model.count);
    for (const number of numbers) mask[number] = 1;
    const edges = cycle.flatMap(({ type, ...ends }, position) => {
      const [from, to] = [ends.from, ends.to].map((index) => operationsByIndex(model, [index])[0]);
      const isShown = from !== undefined && to !== undefined && (edge ?? position) === position;
      return isShown ? [{ from, to, type, position }] : [];
    });
    this.#marked = numbers;
    // A transaction of unknown outcome may last until a timeout, long after the others.
    const ends = core.map((number) => (model.outcome[number] === info ? model.start : model.end)[number]!);
    const span = around(
      model.start[core[0]!]!,
      ends.reduce((a, b) => Math.max(a, b)),
      0.2,
    );
    this.#highlight = { mask, edges, span };
    view.show(span);
  }

  /** Scrolls the page to the timeline. */
  reveal(): void {
    this.element.scrollIntoView({ behavior: reducedMotion() ? 'auto' : 'smooth', block: 'nearest' });
  }

  override unpin(): void {
    this.#marked = [];
    this.#highlight = undefined;
    super.unpin();
  }

  protected beginOf(number: number): number {
    return this.context.model.start[number]!;
  }

  protected spotOf(number: number): Spot {
    return { row: this.#rowOf[number]!, from: this.beginOf(number), to: this.context.model.end[number]! };
  }

  protected boxOf(number: number): Box {
    return this.#box(this.#frame(), number);
  }

  protected firstStepAt(): number {
    return this.view.from + this.view.span / 2;
  }

  /** All rows are always visible. */
  protected revealRow(): void {}

  #resize(): void {
    const width = this.element.clientWidth;
    if (width === this.width) return;
    this.width = width;
    this.drawNow();
  }

  #frame(ctx: CanvasRenderingContext2D | null = null): Frame {
    const { model, theme } = this.context;
    return { ...this.frameOf(ctx, theme), theme, model, height: this.lanes.height };
  }

  protected targetAt({ x, y }: Point): Target | undefined {
    const { rows, selection } = this.context;
    return targetAt(this.#frame(), this.lanes, rows, selection.mask, x, y);
  }

  protected moveCursor(place: number | undefined): void {
    this.context.setCursor(place);
  }

  protected drawPicture(): void {
    const { rows, selection, shades, violationMarks: alarms } = this.context;
    const { lanes } = this;
    const frame = this.#frame(this.wipe(this.canvas, lanes.height));
    const highlight = this.#highlightIn(frame);
    drawTitles(frame, lanes, rows);
    drawAxis(frame, lanes);
    drawGutter(frame, lanes, rows);
    this.within(frame, 0, lanes.height, () => {
      const inView = alarms.filter((mark) => mark.to >= frame.from && mark.from <= frame.to);
      drawShades(frame, lanes);
      drawViolationBands(frame, lanes, inView);
      drawFaults(frame, lanes);
      drawSteps(frame, lanes);
      drawLeaders(frame, lanes);
      drawClocks(frame, lanes);
      drawOperations(frame, lanes, { rows, shades, mask: highlight?.mask ?? selection.mask });
      drawNotes(frame, lanes);
      drawViolationFlags(frame, lanes, inView);
      // When zoomed in, outline only the operations of the first violation. The outlines of further violations would
      // hide them.
      const outlined = inView[0] === alarms[0] && !this.view.isWhole ? inView.slice(0, 1) : inView;
      const others = highlight === undefined ? outlined.flatMap((mark) => mark.operations) : [];
      this.mark(frame, [...others, ...this.#marked], (number) => this.#box(frame, number));
      const edges = highlight?.edges ?? [];
      drawEdges(
        frame,
        edges.map((edge) => ({ ...edge, from: this.#box(frame, edge.from), to: this.#box(frame, edge.to) })),
      );
    });
  }

  /**
   * The highlight, while it is in view. If the view is elsewhere or zoomed far out, dimming the other operations would
   * only hide their outcomes.
   */
  #highlightIn({ from, to }: Span): Highlight | undefined {
    if (this.#highlight === undefined) return undefined;
    const { span } = this.#highlight;
    const isNear = span.from < to && span.to > from && to - from < FAR * (span.to - span.from);
    return isNear ? this.#highlight : undefined;
  }

  protected calloutOf(number: number): string {
    const operation = operationAt(this.context.model, number);
    // Label a transaction only with its name, because a list of its steps would cover the arrows.
    return stepsOf(operation) === undefined
      ? format.clipMiddle(format.summary(operation), 48)
      : `T${operation.index}`;
  }

  protected drawOverlay(): void {
    const { lanes, context } = this;
    const frame = this.#frame(this.wipe(this.overlay, lanes.height));
    if (this.choosing !== undefined) drawChoice(frame, this.choosing, lanes.height);
    drawCursor(frame, lanes, context.cursor);
    const number = this.shownOperation;
    if (number !== undefined) outline(frame, this.#box(frame, number), frame.theme.ink);
  }

  protected describe(target: Target): Description {
    return describe(this.context.model, target);
  }

  protected identify(target: Target): unknown {
    switch (target.kind) {
      case 'operation':
        return target.number;
      case 'fault':
        return target.fault;
      case 'step':
        return target.step;
      case 'reign':
        return target.reign;
      case 'clock':
        return target.sample;
      case 'note':
        return target.note;
    }
  }

  /** Whatever is pinned to an operation moves with that operation, until it reaches the edge of the view. */
  protected follow({ target, point }: Shown<Target>): Point {
    return target.kind === 'operation' ? { x: this.cardXOf(this.boxOf(target.number)), y: point.y } : point;
  }

  #box(frame: Frame, number: number): Box {
    const { model } = this.context;
    const { rowHeight, top } = this.lanes.rows;
    const pad = rowHeight >= 8 ? 2 : 0;
    return {
      x: toX(frame, model.start[number]!),
      y: top + this.#rowOf[number]! * rowHeight + pad,
      width: Math.max((model.end[number]! - model.start[number]!) * frame.scale, 2),
      height: Math.max(rowHeight - 2 * pad, 2),
    };
  }
}

function labelOf({ model, rows }: Context): string {
  const { nodes, data } = model;
  const { results } = data;
  return (
    `Timeline of ${format.plural(model.count, 'operation')} by ${format.plural(rows.filter(({ isFinal }) => isFinal !== true).length, 'process', 'processes')}` +
    ` on ${format.plural(nodes.length, 'node')} over ${format.duration(model.duration)},` +
    ` with ${format.plural(model.faults.length, 'fault')} and ${format.plural(results.elections, 'election')}.` +
    ' The tables below have the same data.'
  );
}
