import type { Link } from './environment.ts';

/** The key of a link in maps of traffic: `from>to`. */
export function keyOf({ from, to }: Link): string {
  return `${from}>${to}`;
}
