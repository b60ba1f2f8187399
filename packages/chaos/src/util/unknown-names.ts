import { nearest } from '@seaworthy/client/internal';

import { printable } from '../errors.ts';

/** Says that a name is unknown, and gives its entry in `renamed`, or else the nearest of the known names. */
export function describeUnknown(
  what: string,
  name: string,
  known: readonly string[],
  renamed: Readonly<Record<string, string>> = {},
): string {
  const hint = Object.hasOwn(renamed, name)
    ? `it was renamed to ${JSON.stringify(renamed[name])}`
    : `the nearest known one is ${JSON.stringify(nearest(name, known))}`;
  return `unknown ${what} ${JSON.stringify(name)} (${hint})`;
}

/** Prints a warning on standard error, whether or not the run has an output; `process.on('warning')` receives it. */
export function warn(text: string): void {
  process.emitWarning(printable(text), 'ChaosWarning');
}
