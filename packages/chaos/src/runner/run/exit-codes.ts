import type { Verdict } from '../verdict/results.ts';

/** The same exit codes as Jepsen's. */
export const EXIT = { valid: 0, invalid: 1, unknown: 2, badArguments: 254, crash: 255 } as const;

/** The text that is printed after `crashed:` when a test's code has ended the process. */
export const NO_VERDICT =
  "an uncaught error or a call of process.exit() ended the command without a verdict. If the error comes from a driver, listen for its 'error' events.";

export function exitCodeOf(verdict: Verdict): number {
  return EXIT[verdict];
}
