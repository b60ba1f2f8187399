import { callout, outline } from './frame.ts';
import type { Box, PlotFrame } from './frame.ts';
import { Pane } from './pane.ts';
import { lowerBound } from './search.ts';
import type { Span } from './view.ts';

/** If more operations than this are marked, they are outlined but get no labels. */
const MOST_CALLOUTS = 12;
/**
 * The distance from the start of a pinned operation's bar to the point that its tooltip is anchored at, in CSS pixels.
 */
const CARD_INSET = 40;

/** Where an operation is drawn: its row, and its span on the axis. */
export interface Spot extends Span {
  readonly row: number;
}

interface OperationTarget {
  readonly kind: 'operation';
  readonly number: number;
}

/** The operations of a history, numbered in the order in which they begin. */
interface Operations {
  readonly model: { readonly count: number };
  /** The mask is 1 for each operation that matches the filter. */
  readonly selection: { readonly mask: Uint8Array };
  readonly rows: readonly { readonly operations: ArrayLike<number> }[];
}

/**
 * A {@link Pane} that shows operations as bars in rows. It is the base of the timelines in the checker's picture and in
 * a chaos report. It handles pinning, marking and stepping through operations. A subclass provides the position of each
 * operation, and draws it.
 */
export abstract class OperationPane<T extends { readonly kind: string }> extends Pane<T | OperationTarget> {
  abstract readonly context: Operations;

  get pinnedOperation(): number | undefined {
    return operationOf(this.pinned);
  }

  /** The pinned operation, or else the operation under the pointer. */
  protected get shownOperation(): number | undefined {
    return operationOf(this.shown?.target);
  }

  /** Brings an operation into view, pins it, and announces it to screen readers. */
  pinOperation(number: number): void {
    const { view } = this;
    const spot = this.spotOf(number);
    if (spot === undefined) return;
    if (spot.from < view.from || Math.min(spot.to, spot.from + view.span / 2) > view.to) {
      view.show({ from: spot.from - view.span / 2, to: spot.from + view.span / 2 });
    }
    this.revealRow(spot.row);
    const box = this.boxOf(number)!;
    this.pin({ kind: 'operation', number }, { x: box.x, y: box.y + box.height });
  }

  /** Pins the next or previous operation that matches the filter, whichever process it belongs to. */
  step(direction: 1 | -1): void {
    const { model, selection } = this.context;
    const here = this.pinnedOperation;
    const inView = lowerBound(model.count, this.firstStepAt(), (number) => this.beginOf(number));
    let number = here === undefined ? (direction === 1 ? inView : inView - 1) : here + direction;
    while (number >= 0 && number < model.count && selection.mask[number] !== 1) number += direction;
    if (number >= 0 && number < model.count) this.pinOperation(number);
  }

  /** Moves the pin to the row below or above, to the operation that begins closest to the pinned operation. */
  changeRow(direction: 1 | -1): void {
    const here = this.pinnedOperation;
    const spot = here === undefined ? undefined : this.spotOf(here);
    if (spot === undefined) {
      this.step(1);
      return;
    }
    const operations = this.context.rows[spot.row + direction]?.operations;
    if (operations === undefined) return;
    const place = Math.max(spot.from, this.view.from);
    const begin = (position: number): number => this.beginOf(operations[position]!);
    const after = lowerBound(operations.length, place, begin);
    const before = Math.max(0, after - 1);
    const closer =
      after >= operations.length || place - begin(before) < begin(after) - place ? before : after;
    this.pinOperation(operations[closer]!);
  }

  /** Where an operation begins on the axis, even if the operation is not shown. */
  protected abstract beginOf(number: number): number;
  /** Undefined for an operation that is not shown. */
  protected abstract spotOf(number: number): Spot | undefined;
  /** The box of an operation's bar in the current view, or undefined if the operation is not shown. */
  protected abstract boxOf(number: number): Box | undefined;
  /** The label that is drawn beside a marked operation. */
  protected abstract calloutOf(number: number): string;
  /** The place on the axis from which {@link step} starts while nothing is pinned. */
  protected abstract firstStepAt(): number;
  protected abstract revealRow(row: number): void;

  /** Outlines the operations for which `boxOf` returns a box, and labels them if there are only a few. */
  protected mark(
    frame: PlotFrame,
    numbers: readonly number[],
    boxOf: (number: number) => Box | undefined,
  ): void {
    for (const number of numbers) {
      const box = boxOf(number);
      if (box === undefined) continue;
      outline(frame, box, frame.theme.alarm);
      if (numbers.length <= MOST_CALLOUTS) callout(frame, box, this.calloutOf(number));
    }
  }

  /** The tooltip of a pinned operation follows the operation's bar, but stops at the edge of the plotted area. */
  protected cardXOf({ x, width }: Box): number {
    return Math.min(Math.max(x + Math.min(width, CARD_INSET), this.gutter), this.gutter + this.plotWidth);
  }
}

function operationOf(target: { readonly kind: string } | undefined): number | undefined {
  return target?.kind === 'operation' ? (target as OperationTarget).number : undefined;
}
