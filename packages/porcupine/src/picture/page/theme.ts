import { readBaseTheme, styleReader } from '../../page/index.ts';
import type { BaseTheme } from '../../page/index.ts';

/** The colours of the picture. Those of operations are indexed by outcome, and then by read-only or writing. */
export interface Theme extends BaseTheme {
  /** The colour of the line that shows an order. */
  readonly path: string;
}

export function readTheme(): Theme {
  const style = styleReader();
  return { ...readBaseTheme(style, 2), path: style.get('path') };
}
