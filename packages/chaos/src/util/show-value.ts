import { inspect } from 'node:util';

/** Formats any value from a test as one short line, for an error message. */
export function showValue(value: unknown): string {
  return inspect(value, { depth: 2, maxArrayLength: 8, maxStringLength: 80, breakLength: Infinity });
}
