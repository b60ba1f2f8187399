import { performance } from 'node:perf_hooks';

import {
  checkHistory,
  kv,
  readHistory,
  register,
  type CheckResult,
  type UnknownReason,
} from '@seaworthy/porcupine';

import { isOfKeys, type HistoryEvent } from '../history/event.ts';
import type { Anomaly, Results } from './results.ts';

export type ModelName = 'kv' | 'register';

export interface LinearizabilityOptions {
  /** The search stops with `unknown` after this many milliseconds. Default 120,000. */
  readonly timeLimitMs?: number;
}

export const UNKNOWN_REASONS: Readonly<Record<UnknownReason, string>> = {
  time: 'the search ran out of time',
  memory: 'the search ran out of memory',
  aborted: 'the check was aborted',
  stopped: 'the search was stopped',
  'no-success': 'no operation succeeded',
};

/** Checks that the single-key operations of the history are linearizable. */
export function checkLinearizability(
  history: readonly HistoryEvent[],
  model: ModelName,
  { timeLimitMs = 120_000 }: LinearizabilityOptions = {},
): Results['linearizability'] {
  const start = performance.now();
  const cells = model === 'kv' ? kv : register;
  const parsed = readHistory(
    history.filter((event) => !isOfKeys(event)),
    cells,
  );
  const result = checkHistory(parsed, cells, { timeLimit: timeLimitMs });
  return {
    verdict: result.verdict,
    model,
    operations: parsed.operations.length + parsed.failed.length,
    anomalies: result.partitions.flatMap(toAnomaly),
    ...(result.reason === undefined ? {} : { reason: UNKNOWN_REASONS[result.reason] }),
    milliseconds: performance.now() - start,
  };
}

function toAnomaly({
  key,
  verdict,
  explanation,
}: CheckResult<unknown, unknown>['partitions'][number]): Anomaly[] {
  if (verdict !== 'invalid' || explanation === undefined) return [];
  const { sentence, operations, minimal } = explanation;
  return [{ key: String(key), sentence: `${sentence}.`, operations, minimal }];
}
