import { performance } from 'node:perf_hooks';

import { kv, register } from '@seaworthy/porcupine';

import type { Checker, CheckerResult } from '../checkers/checker.ts';
import { linearizable } from '../checkers/linearizable.ts';
import { isCheckedApart, type HistoryEvent } from '../history/event.ts';
import { toLinearizability } from './check-fields.ts';
import type { Results } from './results.ts';

export type ModelName = 'kv' | 'register';

export interface LinearizabilityOptions {
  /** The search stops with `unknown` after this many milliseconds. Default 120,000. */
  readonly timeLimitMs?: number;
}

/** Checks that the single-key operations of the history are linearizable. */
export function checkLinearizability(
  history: readonly HistoryEvent[],
  model: ModelName,
  options: LinearizabilityOptions = {},
): Results['linearizability'] {
  const start = performance.now();
  const check = checkerOfModel(model, Infinity).start(options);
  for (const event of history) if (!isCheckedApart(event)) check.observe(event);
  const result = check.finish() as CheckerResult;
  return toLinearizability({ ...result, model, milliseconds: performance.now() - start });
}

export function checkerOfModel(model: ModelName, windowEvents?: number): Checker {
  return linearizable(model === 'kv' ? kv : register, windowEvents === undefined ? {} : { windowEvents });
}
