import { fade } from './colours.ts';
import type { PlotFrame } from './frame.ts';
import type { BaseTheme } from './theme.ts';

/** The thresholds for the darker shades, as the fraction of a pixel that operations cover. */
const LEVELS = [0.34, 0.67];

/**
 * The colours in the order of the ranks of {@link Cells}. The outcome ok has one colour for each shade. A caller may
 * append more.
 */
export function cellColours({ dim, outcomes }: BaseTheme): string[] {
  const [ok, fail, info] = outcomes.map((shades) => shades[1]!);
  return ['', dim, fade(ok!, 0.5), fade(ok!, 0.75), ok!, fail!, info!];
}

/**
 * Merges the operations of one row that are too narrow to draw individually into one cell per device pixel. If several
 * operations share a pixel, the highest rank wins. Rank 0 is for operations that the filter excludes. The next ranks
 * are ok, fail and unknown, followed by any further ranks that have a colour.
 */
export class Cells {
  readonly #frame: PlotFrame;
  readonly #colours: readonly string[];
  readonly #worst: Uint8Array;
  readonly #covered: Float32Array;
  #first = Infinity;
  #last = -1;

  constructor(frame: PlotFrame, colours: readonly string[]) {
    const length = Math.ceil((frame.right - frame.left) * frame.ratio) + 2;
    this.#frame = frame;
    this.#colours = colours;
    this.#worst = new Uint8Array(length);
    this.#covered = new Float32Array(length);
  }

  /** Adds an operation at this position and with this width, both in CSS pixels. */
  add(x: number, width: number, rank: number): void {
    const { left, ratio } = this.#frame;
    const column = Math.floor((x - left) * ratio);
    if (column < 0 || column >= this.#worst.length) return;
    if (this.#worst[column]! <= rank) this.#worst[column] = rank + 1;
    if (rank > 0) this.#covered[column]! += Math.max(width * ratio, 0.12);
    this.#first = Math.min(this.#first, column);
    this.#last = Math.max(this.#last, column);
  }

  /**
   * Paints the collected pixels and then clears them. Adjacent pixels of the same colour are painted as one rectangle.
   */
  paint(y: number, height: number): void {
    if (this.#last < 0) return;
    const { ctx, ratio, left, right } = this.#frame;
    let run = 0;
    let began = this.#first;
    for (let column = this.#first; column <= this.#last + 1; column++) {
      const cell = this.#cellAt(column);
      if (cell === run) continue;
      if (run !== 0) {
        ctx.fillStyle = this.#colours[run]!;
        const x = left + began / ratio;
        ctx.fillRect(x, y, Math.min((column - began) / ratio, right - x), height);
      }
      run = cell;
      began = column;
    }
    this.#worst.fill(0, this.#first, this.#last + 1);
    this.#covered.fill(0, this.#first, this.#last + 1);
    this.#first = Infinity;
    this.#last = -1;
  }

  /** The index of a pixel's colour. A pixel that is full of ok operations is darker than one with few. */
  #cellAt(column: number): number {
    const worst = column > this.#last ? 0 : this.#worst[column]!;
    if (worst < 2) return worst;
    if (worst > 2) return worst + 2;
    return 2 + LEVELS.filter((level) => this.#covered[column]! >= level).length;
  }
}
