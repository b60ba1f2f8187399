import { readBaseTheme, styleReader } from '@seaworthy/porcupine/page';
import type { BaseTheme } from '@seaworthy/porcupine/page';
import type { ChaosClass } from './fault-class.ts';

/**
 * The colours of the report. An operation's colour is chosen by its outcome, and then by the kind of its function:
 * read, write, or compare-and-set.
 */
export interface Theme extends BaseTheme {
  readonly faults: Readonly<Record<ChaosClass, string>>;
  readonly nodes: readonly string[];
  readonly functions: readonly string[];
}

export function readTheme(): Theme {
  const style = styleReader();
  const base = readBaseTheme(style, 3);
  return {
    ...base,
    faults: { ...base.faults, member: style.get('fault-member') },
    nodes: style.list('node', 7),
    functions: style.list('function', 7),
  };
}

/** Which of the three shades of an outcome a function gets. */
export function shadeOf(f: string): number {
  return ['read', 'get', 'range', 'watch'].includes(f) ? 0 : f === 'cas' ? 2 : 1;
}
