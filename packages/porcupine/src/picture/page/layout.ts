import type { AnnotationLane } from './annotations.ts';
import type { Context } from './context.ts';

/** The width of the left margin, which holds the names of the lanes. */
export const gutter = 84;
export const padRight = 18;

export const axisHeight = 30;
const annotationHeight = 20;
const titleHeight = 6;

export interface Band {
  readonly top: number;
  readonly height: number;
}

/** The vertical layout, in CSS pixels. When the rows scroll, they slide under the fixed parts above them. */
export interface Layout {
  readonly annotations: readonly (Band & { readonly lane: AnnotationLane; readonly row: number })[];
  /** Where the rows begin when they are not scrolled. */
  readonly top: number;
  readonly rowHeight: number;
  /** The padding above and below the bars of a row. */
  readonly pad: number;
  /** The total height, including the rows that are scrolled out of view. */
  readonly full: number;
  /** The visible height. */
  readonly height: number;
}

export function layOut({ lanes, rows: { length: rows }, model }: Context, windowHeight: number): Layout {
  let top = axisHeight;
  const annotations = lanes.flatMap((lane) =>
    lane.rows.map((_, row) => {
      const band = { top, height: annotationHeight - 3, lane, row };
      top += annotationHeight;
      return band;
    }),
  );
  top += titleHeight;
  const room = Math.max(windowHeight * 0.72 - top, 260);
  // Arrows between transactions need room between the rows.
  const tallest = model.examples.length === 0 ? 26 : rows <= 6 ? 60 : 42;
  const rowHeight = Math.max(14, Math.min(tallest, Math.floor(room / Math.max(rows, 1))));
  const full = top + Math.max(rows, 1) * rowHeight + 8;
  return {
    annotations,
    top,
    rowHeight,
    pad: Math.max(3, (rowHeight - 20) / 2),
    full,
    height: Math.min(full, top + room),
  };
}
