import { kv, register } from '@seaworthy/porcupine';
import { z } from 'zod';

import { isSwitchedOff } from '../../../util/heuristics.ts';
import { linearizable } from '../../checkers/linearizable.ts';
import { isWait, type OperationSource } from '../../generators/generator.ts';
import type { Json } from '../../history/operation.ts';
import type { Completion, Invocation } from '../../history/recorder.ts';
import { keepEvidence } from './keep-evidence.ts';
import { keepStalledKeys } from './keep-stalled-keys.ts';
import { makeStoreGenerator } from './make-store-generator.ts';
import { KEY_OPTIONS, parseOptions, type KeyOptions } from '../options.ts';
import { probeFailovers } from './probe-failovers.ts';
import { reserveReaders } from './reserve-readers.ts';
import type { StoreGeneratorOptions } from './store-generator.ts';
import type { SingleKeyWorkloadName, Workload } from '../workload.ts';

/**
 * A key is retired after this many indeterminate writes. Each indeterminate append multiplies the states that the
 * search must try. While all nodes are down there are dozens of such writes, which would leave the check undecided if
 * they fell on a few keys. In a register, many indeterminate writes would explain any value, and so excuse every lost
 * write.
 */
const INDETERMINATE_PER_KEY = 3;
/**
 * The chance that an operation uses the same key as the previous operation. Operations on uniformly drawn keys seldom
 * race, and a register shows a lost update only if a compare-and-set races with a write. `kv` repeats keys less often,
 * since concurrent appends multiply the states to search.
 */
const REPEAT_CHANCE = { kv: 0.5, register: 0.85 };
/** To show a lost update, the compare-and-set must also match. With a random expected value, it seldom would. */
const MATCH_CHANCE = 0.8;

type StoreOptions = KeyOptions & {
  /** Set to false for a store without compare-and-set. Each compare-and-set is then replaced by a plain write. */
  readonly cas?: boolean;
};

export function kvWorkload(given?: StoreOptions): Workload {
  return storeWorkload('kv', given);
}

export function registerWorkload(given?: StoreOptions): Workload {
  return storeWorkload('register', given);
}

/**
 * Creates the workload object for `kv` or `register`. Their generators are classes, which the simulator drives
 * directly.
 */
function storeWorkload(name: SingleKeyWorkloadName, given?: StoreOptions): Workload {
  const options = parseOptions(name, z.strictObject({ ...KEY_OPTIONS, cas: z.boolean().optional() }), given);
  const read = name === 'kv' ? 'get' : 'read';
  return {
    name,
    options,
    storeModel: name,
    refusals: { cas: false },
    generator: {
      start: ({ seed, keys, processes }) => {
        const settings = { seed, keys: keys ?? 8, ...options };
        // If the test says which keys to use, add no other keys, because its system may not support any others.
        const choosesKeys = (keys ?? options.keys ?? options.operationsPerKey) === undefined;
        const all = storeSource(name, settings, choosesKeys);
        const allowed = options.cas === false ? withoutCas(all, name) : all;
        const source =
          choosesKeys && !isSwitchedOff('keep-evidence')
            ? keepEvidence(allowed, name, settings.keys)
            : allowed;
        const shared = isSwitchedOff('reserve-readers')
          ? source
          : reserveReaders(source, processes.length, read);
        return isSwitchedOff('probe-failovers') ? shared : probeFailovers(shared, source, read);
      },
    },
    final: ({ keys }) => keys.map((key) => ({ f: read, key })),
    checker: name === 'kv' ? linearizable(kv) : linearizable(register),
  };
}

/** `choosesKeys` says whether the source may replace a key sooner than `options` specify. */
export function storeSource(
  name: SingleKeyWorkloadName,
  options: StoreGeneratorOptions,
  choosesKeys = true,
): OperationSource {
  const generator = makeStoreGenerator(name, {
    indeterminatePerKey: INDETERMINATE_PER_KEY,
    repeatChance: REPEAT_CHANCE[name],
    matchChance: MATCH_CHANCE,
    ...options,
  });
  const source: OperationSource = {
    next({ process }) {
      const { value, ...rest } = generator.next(process);
      return value === null ? rest : { ...rest, value };
    },
    observe: (operation) =>
      generator.observe(
        operation.process,
        operation as Invocation,
        { ...operation, value: operation.result } as Completion,
      ),
  };
  if (!choosesKeys || isSwitchedOff('keep-stalled-keys')) return source;
  return keepStalledKeys(source, (key) => generator.retire?.(key), name === 'kv' ? 'get' : 'read');
}

function withoutCas(source: OperationSource, name: SingleKeyWorkloadName): OperationSource {
  return {
    ...source,
    next(context) {
      const next = source.next(context);
      if (next === null || isWait(next) || next.f !== 'cas') return next;
      return {
        ...next,
        f: name === 'kv' ? 'put' : 'write',
        value: (next.value as readonly Json[])[1] ?? null,
      };
    },
  };
}
