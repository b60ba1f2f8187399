import { MODEL_NAMES } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../../errors.ts';
import { workloads } from '../../runner/workloads/workloads.ts';
import type { CheckCommandOptions } from './options.ts';

/** What `--model` and the flags about consistency ask for. */
export interface ChosenModel {
  /** A model of the checker, or a built-in workload. */
  readonly name: string;
  readonly options: { readonly consistency?: string; readonly delivery?: string };
  /** Whether the last read counts as final even if writes continued after it, as in Jepsen's `set-full`. */
  readonly readsDuringWrites?: boolean;
}

export const CONSISTENCIES = ['eventual', 'linearizable'] as const;
export const DELIVERIES = ['exactly-once', 'at-least-once'] as const;

const EVENTUAL = { consistency: 'eventual' } as const;
const SET_FULL = { name: 'set', options: EVENTUAL, readsDuringWrites: true } as const;

/** Jepsen's and Maelstrom's names for checkers and workloads. */
const ALIASES = new Map<string, ChosenModel>([
  ['set-full', SET_FULL],
  ['g-set', SET_FULL],
  ['broadcast', SET_FULL],
  ['total-queue', { name: 'queue', options: { ...EVENTUAL, delivery: 'at-least-once' } }],
  ['g-counter', { name: 'counter', options: EVENTUAL }],
  ['lin-kv', { name: 'cas-register', options: {} }],
  ['linearizable-register', { name: 'cas-register', options: {} }],
  ['txn-list-append', { name: 'list-append', options: {} }],
  ['append', { name: 'list-append', options: {} }],
  ['txn-rw-register', { name: 'rw-register', options: {} }],
  ['wr', { name: 'rw-register', options: {} }],
]);

/** The names from Jepsen and Maelstrom for which no checker here would give the same verdict, each with the reason. */
const REFUSED = new Map([
  ['causal', 'causal consistency is checked for transactions only: --model rw-register --isolation causal'],
  ['causal-reverse', 'record the operations as transactions, and use --model rw-register'],
]);

export const CHECK_MODELS: readonly string[] = [
  ...new Set([...MODEL_NAMES, ...Object.keys(workloads), ...ALIASES.keys(), 'echo', 'pn-counter']),
];

/** Throws `bad_arguments` if there is no checker for the model, or if a flag does not apply to the model. */
export function chooseModel({ model, consistency, delivery }: CheckCommandOptions): ChosenModel {
  const why = REFUSED.get(model);
  if (why !== undefined) refuse(`there is no checker for ${model}: ${why}`);
  if (!CHECK_MODELS.includes(model))
    refuse(`unknown model "${model}". Allowed choices are ${CHECK_MODELS.join(', ')}.`);
  const chosen = ALIASES.get(model) ?? { name: model, options: {} };
  if (consistency !== undefined && !['set', 'queue', 'counter'].includes(chosen.name))
    refuse(`--consistency is for sets, queues and counters, not for the model ${model}`);
  if (delivery !== undefined && chosen.name !== 'queue')
    refuse(`--delivery is for queues, not for the model ${model}`);
  const options = {
    // A linearizable queue delivers exactly once, even if the alias in `--model` has another default.
    ...(consistency === 'linearizable' ? {} : chosen.options),
    ...(consistency === undefined ? {} : { consistency }),
    ...(delivery === undefined ? {} : { delivery }),
  };
  return { ...chosen, options };
}

function refuse(message: string): never {
  throw new ChaosError('bad_arguments', message);
}
