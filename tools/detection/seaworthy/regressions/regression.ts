import type { Bug } from '../planting/bug.ts';

/** A bug that was fixed. Its edits undo the fix, and its test must then fail. */
export interface Regression extends Bug {
  /** Relative to `packages/`. */
  readonly testFile: string;
  /** A part of the test's title. */
  readonly test: string;
  /** A part of the first line of the failure. Without it, an edit that merely breaks the code would count. */
  readonly failure: string;
}

/** The tests that drive a simulated cluster. */
export const SCRIPTS = 'chaos/src/seaworthy/simulation/found.test.ts';
