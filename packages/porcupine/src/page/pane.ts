import { prepare } from './canvas.ts';
import type { Description } from './description.ts';
import { spoken } from './description.ts';
import { h } from './dom.ts';
import type { PlotFrame } from './frame.ts';
import type { BaseTheme } from './theme.ts';
import { Tooltip } from './tooltip.ts';
import { glide } from './view.ts';
import type { Span, View } from './view.ts';

export interface Point {
  readonly x: number;
  readonly y: number;
}

/** An item in the picture that is under the pointer or pinned, and its position. */
export interface Shown<T> {
  readonly target: T;
  readonly point: Point;
}

/**
 * A large picture along an axis. It has one canvas for the static content, a second canvas on top for what changes with
 * the pointer, and a tooltip for the item under the pointer.
 */
export abstract class Pane<T> {
  readonly canvas: HTMLCanvasElement;
  readonly view: View;
  /** The margins to the left and to the right of the plotted area, in CSS pixels. */
  readonly gutter: number;
  readonly padRight: number;
  protected readonly overlay: HTMLCanvasElement;
  protected readonly tooltip: Tooltip;
  protected readonly live: HTMLElement;
  /** The width of the canvases in CSS pixels. It is 0 until they are laid out. */
  protected width = 0;
  #waiting = false;
  #stale = true;
  #hovered: Shown<T> | undefined;
  #pinned: Shown<T> | undefined;
  #choosing: Span | undefined;

  constructor(view: View, gutter: number, padRight: number, label: string) {
    this.view = view;
    this.gutter = gutter;
    this.padRight = padRight;
    this.canvas = h('canvas', {
      class: 'timeline-picture',
      attributes: { tabindex: '0', role: 'application', 'aria-label': label, 'aria-describedby': 'keys' },
    });
    this.overlay = h('canvas', { class: 'timeline-overlay', attributes: { 'aria-hidden': 'true' } });
    this.live = h('div', { class: 'visually-hidden', attributes: { 'aria-live': 'polite' } });
    this.tooltip = new Tooltip(() => this.unpin());
    view.onChange(() => this.redraw());
  }

  get pinned(): T | undefined {
    return this.#pinned?.target;
  }

  /** The plotted area's width in CSS pixels. */
  get plotWidth(): number {
    return Math.max(this.width - this.gutter - this.padRight, 1);
  }

  /** The pinned item, or else the item under the pointer. */
  protected get shown(): Shown<T> | undefined {
    return this.#pinned ?? this.#hovered;
  }

  /** The span that the user is selecting with the pointer. */
  protected get choosing(): Span | undefined {
    return this.#choosing;
  }

  placeAt(x: number): number {
    return this.view.from + ((x - this.gutter) / this.plotWidth) * this.view.span;
  }

  /** Draws again before the next frame is shown. */
  redraw(): void {
    this.#stale = true;
    this.refresh();
  }

  show(wanted: Span): void {
    glide(this.view, wanted);
  }

  hover(point: Point | undefined): void {
    const target = point === undefined ? undefined : this.targetAt(point);
    this.#hovered = target === undefined || point === undefined ? undefined : { target, point };
    this.canvas.style.cursor = target === undefined ? '' : 'pointer';
    this.moveCursor(point === undefined || point.x < this.gutter ? undefined : this.placeAt(point.x));
    this.refresh();
  }

  /** Pins the item at this point, or unpins if there is none. */
  pinAt(point: Point): void {
    this.hover(point);
    this.#pinned = this.#hovered;
    this.refresh();
  }

  unpin(): void {
    this.#pinned = undefined;
    this.#hovered = undefined;
    this.redraw();
  }

  choose(span: Span | undefined): void {
    this.#choosing = span;
    this.refresh();
  }

  /** Draws immediately, instead of in the next animation frame. */
  drawNow(): void {
    this.#stale = true;
    this.#draw();
  }

  /** Scrolls the rows by `pixels`, if they do not all fit. */
  abstract scrollRows(pixels: number): void;
  protected abstract targetAt(point: Point): T | undefined;
  /** Moves the cursor to a position on the axis, or hides it if `place` is undefined. */
  protected abstract moveCursor(place: number | undefined): void;
  protected abstract drawPicture(): void;
  protected abstract drawOverlay(): void;
  protected abstract describe(target: T): Description;
  /** Returns the key by which targets are compared. */
  protected abstract identify(target: T): unknown;
  /** Returns the new position for the tooltip of a pinned item after the picture has moved. */
  protected abstract follow(shown: Shown<T>): Point;

  /** Pins an item without a click on the canvas, as keyboard users need, and announces it to screen readers. */
  protected pin(target: T, point: Point): void {
    this.#pinned = { target, point };
    this.#hovered = undefined;
    this.live.textContent = spoken(this.describe(target));
    this.redraw();
  }

  /** Redraws the parts that change with the pointer, before the next frame is shown. */
  protected refresh(): void {
    if (this.#waiting) return;
    this.#waiting = true;
    requestAnimationFrame(() => {
      this.#waiting = false;
      this.#draw();
    });
  }

  protected frameOf(ctx: CanvasRenderingContext2D | null, theme: BaseTheme): PlotFrame {
    const { view, gutter, plotWidth } = this;
    return {
      ctx: ctx ?? this.canvas.getContext('2d')!,
      theme,
      from: view.from,
      to: view.to,
      left: gutter,
      right: gutter + plotWidth,
      ratio: window.devicePixelRatio || 1,
      scale: plotWidth / view.span,
    };
  }

  /** Clips the drawing to the plotted area, between two vertical positions. */
  protected within({ ctx, left, right }: PlotFrame, top: number, bottom: number, draw: () => void): void {
    ctx.save();
    ctx.beginPath();
    ctx.rect(left - 3, top, right - left + 6, bottom - top);
    ctx.clip();
    draw();
    ctx.restore();
  }

  protected wipe(canvas: HTMLCanvasElement, height: number): CanvasRenderingContext2D {
    return prepare(canvas, this.width, height);
  }

  #draw(): void {
    if (this.width === 0) return;
    if (this.#stale) this.drawPicture();
    this.#stale = false;
    this.drawOverlay();
    this.#drawTooltip();
  }

  #drawTooltip(): void {
    const { shown } = this;
    if (shown === undefined) {
      this.tooltip.hide();
      return;
    }
    const isPinned = shown === this.#pinned;
    const { x, y } = isPinned ? this.follow(shown) : shown.point;
    const key = this.identify(shown.target);
    this.tooltip.show(key, () => this.describe(shown.target), isPinned, x, y, this.width);
  }
}
