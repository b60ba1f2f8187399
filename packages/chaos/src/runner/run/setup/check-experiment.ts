import { inspect } from 'node:util';

import { ChaosError } from '../../../errors.ts';
import { warnOfUnknownOptions } from '../../../util/unknown-names.ts';
import { extraWorkloadsOf } from '../../compat/upgrade-experiment.ts';
import type { Environment } from '../../environment/environment.ts';
import { RULES } from '../../history/run-notes.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import { EXTRA_WORKLOAD_NAMES, WORKLOAD_NAMES } from '../../workloads/workload-names.ts';
import type { Experiment } from './experiment.ts';

const KNOWN: Record<keyof Experiment, true> = {
  name: true,
  nodes: true,
  makeEnvironment: true,
  client: true,
  makeClient: true,
  workload: true,
  extraWorkloads: true,
  nemesis: true,
  seed: true,
  timeLimitSeconds: true,
  concurrency: true,
  ratePerSecond: true,
  operationTimeoutMs: true,
  minOperations: true,
  waive: true,
  strict: true,
  tolerates: true,
  availability: true,
  stricterThan: true,
  isOpenEnded: true,
  keys: true,
  hasRaftLogs: true,
  quietMs: true,
  startTimeoutMs: true,
  callTimeoutMs: true,
  finalCheck: true,
  besides: true,
  leaderTimeoutMs: true,
  windUp: true,
};

/** Fails with `bad_arguments` if an experiment cannot be run as it is. It is called before anything is started. */
export function checkExperiment(experiment: Experiment): void {
  warnOfUnknownOptions('runExperiment', experiment, KNOWN);
  const { nemesis, name, nodes, workload, timeLimitSeconds, concurrency, ratePerSecond, keys } = experiment;
  // Experiments may also come from untyped JavaScript.
  const names: readonly string[] = WORKLOAD_NAMES;
  if (typeof workload !== 'object' && !names.includes(workload))
    throw wrong('workload', `one of ${names.join(', ')}, or a workload`, workload);
  const extraNames: readonly string[] = EXTRA_WORKLOAD_NAMES;
  const unknown = extraWorkloadsOf(experiment)?.find((extra) => !extraNames.includes(extra));
  if (unknown !== undefined)
    throw wrong(extraFieldOf(experiment), `some of ${extraNames.join(', ')}`, unknown);
  checkClient(experiment);
  const main = resolveWorkload(experiment);
  if (extraWorkloadsOf(experiment)?.includes('list-append') === true && main?.storeModel === undefined)
    throw wrong(
      extraFieldOf(experiment),
      'list-append beside kv or register',
      `it beside ${main?.name ?? (workload as string)}`,
    );
  if (typeof name !== 'string' || !/^[\w.-]+$/.test(name))
    throw wrong('name', 'letters, digits, dots and dashes', name);
  if (nodes.length === 0 || new Set(nodes).size < nodes.length)
    throw wrong('nodes', 'one or more distinct ids', nodes.join(', '));
  for (const [what, value] of Object.entries({ timeLimitSeconds, concurrency, ratePerSecond }))
    if (!(value > 0)) throw wrong(what, 'a number above 0', value);
  if (keys !== undefined && keys < 1) throw wrong('keys', 'at least 1', keys);
  const { waive = [], tolerates = 0, availability = 0, strict = false } = experiment;
  if (typeof strict !== 'boolean') throw wrong('strict', 'true or false', inspect(strict));
  if (!(availability >= 0 && availability <= 1))
    throw wrong('availability', 'a share from 0 to 1', availability);
  if (!Number.isInteger(tolerates) || tolerates < 0) throw wrong('tolerates', 'a number of nodes', tolerates);
  if (!Array.isArray(waive) || !waive.every((name) => RULES.some((rule) => rule === name)))
    throw wrong('waive', `a list of some of ${RULES.join(', ')}`, inspect(waive));
  if (nemesis && (typeof nemesis.run !== 'function' || !Array.isArray(nemesis.names ?? [])))
    throw wrong('nemesis', '{ names, run }, such as plannedNemesis returns', inspect(nemesis, { depth: 0 }));
}

function checkClient(experiment: Experiment): void {
  const { client, makeClient } = experiment;
  if ((client === undefined) === (makeClient === undefined))
    throw wrong('client', 'exactly one of client and makeClient', client === undefined ? 'neither' : 'both');
  if (client === undefined) return;
  if (typeof client !== 'function')
    throw wrong('client', 'a function that connects to a node', inspect(client, { depth: 0 }));
  if ((extraWorkloadsOf(experiment) ?? []).length > 0)
    throw wrong(extraFieldOf(experiment), 'makeClient for workloads of ordered keys', 'client');
}

/** The name by which the experiment lists its extra workloads. */
function extraFieldOf({ extraWorkloads }: Experiment): string {
  return extraWorkloads === undefined ? 'besides' : 'extraWorkloads';
}

/** Validates the options of a run; fails with `bad_arguments`. */
export function checkRunOptions({ store, command }: { store?: unknown; command?: unknown }): void {
  if (typeof store !== 'string') throw wrong('store', 'the path of a folder', store);
  if (command !== undefined && typeof command !== 'function')
    throw wrong('command', 'a function that returns the command', inspect(command));
}

/** Validates the result of `makeEnvironment`; fails with `bad_arguments`. */
export function checkEnvironment(environment: Environment | undefined): Environment {
  if (environment?.system !== undefined) return environment;
  throw wrong('makeEnvironment', 'it to return an environment', inspect(environment, { depth: 0 }));
}

function wrong(what: string, expected: string, found: unknown): ChaosError {
  return new ChaosError('bad_arguments', `${what}: expected ${expected}, found ${String(found)}`);
}
