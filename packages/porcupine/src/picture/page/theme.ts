import { readBaseTheme, styleReader } from '../../page/index.ts';
import type { BaseTheme } from '../../page/index.ts';

/**
 * The colours of the picture. The colours of operations are indexed first by outcome, and then by whether the operation
 * writes.
 */
export interface Theme extends BaseTheme {
  /** The colour of the line that shows an order. */
  readonly path: string;
}

export function readTheme(): Theme {
  const style = styleReader();
  return { ...readBaseTheme(style, 2), path: style.get('path') };
}
