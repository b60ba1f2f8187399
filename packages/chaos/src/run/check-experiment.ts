import { inspect } from 'node:util';

import { ChaosError } from '../errors.ts';
import { warnOfUnknownOptions } from '../unknown-names.ts';
import { WORKLOAD_NAMES } from '../workload/make-workload.ts';
import type { Experiment } from './experiment.ts';

const KNOWN: Record<keyof Experiment, true> = {
  ...{ name: true, nodes: true, makeEnvironment: true, makeClient: true, workload: true, besides: true },
  ...{ nemesis: true, seed: true, timeLimitSeconds: true, concurrency: true, ratePerSecond: true },
  ...{ operationTimeoutMs: true, minOperations: true, keys: true, hasRaftLogs: true, quietMs: true },
  ...{ leaderTimeoutMs: true, callTimeoutMs: true, windUp: true },
};

/** Fails with `bad_arguments` where an experiment cannot be carried out as it is, before anything is started. */
export function checkExperiment(experiment: Experiment): void {
  warnOfUnknownOptions('runExperiment', experiment, KNOWN);
  const { nemesis, name, nodes, workload, timeLimitSeconds, concurrency, ratePerSecond } = experiment;
  // Experiments also come from JavaScript.
  const names: readonly string[] = WORKLOAD_NAMES;
  if (!names.includes(workload)) throw wrong('workload', `one of ${names.join(', ')}`, workload);
  if (!/^[\w.-]+$/.test(name)) throw wrong('name', 'letters, digits, dots and dashes', name);
  if (nodes.length === 0 || new Set(nodes).size < nodes.length)
    throw wrong('nodes', 'ids, each once', nodes.join(', '));
  for (const [what, value] of Object.entries({ timeLimitSeconds, concurrency, ratePerSecond }))
    if (!(value > 0)) throw wrong(what, 'a number above 0', value);
  if (nemesis && typeof nemesis.run !== 'function')
    throw wrong('nemesis', '{ names, run }, as plannedNemesis makes it', inspect(nemesis, { depth: 0 }));
}

function wrong(what: string, expected: string, found: unknown): ChaosError {
  return new ChaosError('bad_arguments', `${what}: expected ${expected}, found ${String(found)}`);
}
