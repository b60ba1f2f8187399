// Maelstrom takes the names of all of Elle's consistency models, and the runner checks only some of them.
import type { IsolationLevel } from '@seaworthy/porcupine';
import { ISOLATION_LEVELS } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../errors.ts';
import { isolationLevel } from '../runner/workloads/options.ts';
import { describeUnknown } from '../util/unknown-names.ts';

type ModelsByLevel = Partial<Record<IsolationLevel, readonly string[]>>;

/** Elle's other names for our levels. Most are Adya's. */
const SYNONYMS: ModelsByLevel = {
  'read-uncommitted': ['PL-1'],
  'read-committed': ['PL-2'],
  'repeatable-read': ['PL-2.99'],
  'snapshot-isolation': ['PL-SI'],
  serializable: ['PL-3', 'conflict-serializable'],
  'strong-session-read-uncommitted': ['strong-session-PL-1'],
  'strong-session-read-committed': ['strong-session-PL-2'],
  'strong-read-uncommitted': ['strong-PL-1'],
  'strong-read-committed': ['strong-PL-2'],
  'strict-serializable': ['PL-SS'],
};

/** The models that the runner does not check, by the level that is nearest to them. */
const NEAREST: ModelsByLevel = {
  'read-committed': [
    'cursor-stability',
    'PL-CS',
    'monotonic-view',
    'PL-2L',
    'monotonic-snapshot-read',
    'PL-MSR',
    'monotonic-atomic-view',
  ],
  'read-atomic': ['ROLA'],
  'strong-session-read-atomic': ['PRAM', 'monotonic-reads', 'monotonic-writes', 'read-your-writes'],
  causal: ['writes-follow-reads', 'prefix', 'parallel-snapshot-isolation'],
  'snapshot-isolation': ['consistent-view', 'PL-2+', 'forward-consistent-view', 'PL-FCV'],
  serializable: ['update-serializable', 'PL-3U', 'view-serializable', '1SR'],
  'strong-session-serializable': ['session-serializable', 'sequential'],
  'strict-serializable': ['linearizable'],
};

/**
 * The isolation levels that `--consistency-models` names. As in Maelstrom, the flag has no effect on a workload without
 * transactions, so any known model is accepted for such a workload. Throws `bad_arguments`.
 */
export function levelsOfModels(models: readonly string[], hasTransactions: boolean): IsolationLevel[] {
  return models.flatMap((model) => {
    const find = (table: ModelsByLevel): IsolationLevel | undefined =>
      ISOLATION_LEVELS.find((level) => table[level]?.includes(model));
    const level = isolationLevel.safeParse(model).data ?? find(SYNONYMS);
    if (level !== undefined) return [level];
    const nearest = find(NEAREST);
    if (nearest !== undefined && !hasTransactions) return [];
    const why =
      nearest === undefined
        ? describeUnknown('model', model, ISOLATION_LEVELS)
        : `the runner does not check ${model}; the nearest level that it checks is ${nearest}`;
    throw new ChaosError('bad_arguments', `--consistency-models: ${why}`);
  });
}
