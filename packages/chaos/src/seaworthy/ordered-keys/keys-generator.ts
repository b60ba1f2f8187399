import type { SeededRandom } from '@seaworthy/core/internal';

import type { KeysCompletion } from '../../runner/clients/client.ts';
import type { KeysFunction } from '../../runner/history/event.ts';
import type { KeysRequest } from '../../runner/history/keys.ts';
import type { Completion, KeysInvocation } from '../../runner/history/recorder.ts';
import type { KeysRange } from '../../runner/history/transaction.ts';

/** State shared by all processes that use ordered keys. */
export interface SharedState {
  /** The highest revision that any process has observed. */
  revision: number;
  /** The watch on all keys has received every change up to here, so earlier revisions may be compacted. */
  watchedThrough: number;
  /** A counter that makes each written value unique. */
  tokens: number;
}

/** The generator of one workload of ordered keys. */
export interface KeysGenerator {
  next(process: number, random: SeededRandom): KeysInvocation;
  observe(process: number, invocation: KeysInvocation, completion: KeysCompletion): void;
  /** The next final operation of a process, after all faults are healed; null if there is none. */
  last(process: number): KeysInvocation | null;
}

/** An invocation with a readable `key` and `value` for display. */
export function invocationOf(f: KeysFunction, request: KeysRequest, about: KeysRange): KeysInvocation {
  const { do: what, ...rest } = request;
  const text = JSON.stringify('plan' in rest ? rest.plan : rest);
  const value =
    what === 'watch' || text === '{}' ? null : text.length > 160 ? `${text.slice(0, 157)}...` : text;
  return { f, key: nameOfRange(about), value, request };
}

function nameOfRange(range: KeysRange): string {
  if (typeof range === 'string') return range;
  if ('prefix' in range) return `${range.prefix}*`;
  return `${range.from ?? ''}..${range.to ?? ''}`;
}

/** Converts a completion to the form that is recorded in the history. */
export function completionOf(completion: KeysCompletion): Completion {
  const { answer } = completion;
  const revision =
    answer?.did === 'txn' ? answer.revision : answer?.did === 'lock' ? answer.token : undefined;
  return revision === undefined ? completion : { ...completion, revision };
}

export function token(shared: SharedState, letter: string): string {
  return `${letter}${(shared.tokens++).toString(36)}`;
}
