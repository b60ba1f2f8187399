import { inspect } from 'node:util';

import { z } from 'zod';

import { ChaosError } from '../../../errors.ts';
import { checkOptions, expecting, OPTIONAL, type FieldsOf } from '../../../util/parse-definition.ts';
import type { Environment } from '../../environment/environment.ts';
import { RULES } from '../../history/run-notes.ts';
import { resolveWorkload } from '../../workloads/resolve-workload.ts';
import { EXTRA_WORKLOAD_NAMES, WORKLOAD_NAMES } from '../../workloads/workload-names.ts';
import type { Experiment } from './experiment.ts';
import { requireDone } from './require-done.ts';

const aboveZero = expecting('a number above 0', (value: number) => value > 0);

function someOf(names: readonly string[]): (list: unknown) => boolean {
  return (list) => Array.isArray(list) && list.every((name: string) => names.includes(name));
}

const schema = z.strictObject({
  name: expecting(
    'letters, digits, dots and dashes',
    (name) => typeof name === 'string' && /^[\w.-]+$/.test(name),
  ),
  nodes: expecting(
    'one or more distinct ids',
    (ids) => Array.isArray(ids) && ids.length > 0 && new Set(ids).size === ids.length,
  ),
  makeEnvironment: expecting('a function', (value) => typeof value === 'function'),
  client: expecting('a function that connects to a node', (value) => typeof value === 'function').optional(),
  makeClient: OPTIONAL.function,
  workload: expecting(
    `one of ${WORKLOAD_NAMES.join(', ')}, or a workload`,
    (value) => typeof value === 'object' || someOf(WORKLOAD_NAMES)([value]),
  ),
  extraWorkloads: expecting(
    `some of ${EXTRA_WORKLOAD_NAMES.join(', ')}`,
    someOf(EXTRA_WORKLOAD_NAMES),
  ).optional(),
  nemesis: expecting(
    '{ names, run }, such as plannedNemesis returns',
    (nemesis: Experiment['nemesis']) =>
      !nemesis || (typeof nemesis.run === 'function' && Array.isArray(nemesis.names ?? [])),
  ).optional(),
  seed: expecting('a number', (seed) => !Number.isNaN(Number(seed))).optional(),
  timeLimitSeconds: aboveZero,
  concurrency: aboveZero,
  ratePerSecond: aboveZero,
  keys: expecting('at least 1', (keys: number) => keys >= 1).optional(),
  waive: expecting(`a list of some of ${RULES.join(', ')}`, someOf(RULES)).optional(),
  tolerates: expecting(
    'a number of nodes',
    (count: number) => Number.isInteger(count) && count >= 0,
  ).optional(),
  availability: expecting('a share from 0 to 1', (share: number) => share >= 0 && share <= 1).optional(),
  strict: OPTIONAL.flag,
  rollback: OPTIONAL.flag,
  stricterThan: OPTIONAL.object,
  isOpenEnded: OPTIONAL.flag,
  hasRaftLogs: OPTIONAL.flag,
  minOperations: OPTIONAL.number,
  operationTimeoutMs: OPTIONAL.number,
  quietMs: OPTIONAL.number,
  startTimeoutMs: OPTIONAL.number,
  callTimeoutMs: OPTIONAL.number,
  finalCheck: OPTIONAL.function,
} satisfies FieldsOf<Experiment>);

/** The nearest spelling would not lead a user to these names. */
const RENAMED = { besides: 'extraWorkloads', leaderTimeoutMs: 'startTimeoutMs', windUp: 'finalCheck' };

/** Fails with `bad_arguments` if an experiment cannot be run as it is. It is called before anything is started. */
export function checkExperiment(experiment: Experiment): void {
  checkOptions('runExperiment', schema, experiment, RENAMED);
  checkClient(experiment);
  const main = resolveWorkload(experiment);
  if (main !== undefined) requireDone(main);
  if (experiment.extraWorkloads?.includes('list-append') === true && main?.storeModel === undefined)
    throw wrong(
      'extraWorkloads',
      'list-append beside kv or register',
      `it beside ${main?.name ?? (experiment.workload as string)}`,
    );
}

function checkClient({ client, makeClient, extraWorkloads = [] }: Experiment): void {
  if ((client === undefined) === (makeClient === undefined))
    throw wrong('client', 'exactly one of client and makeClient', client === undefined ? 'neither' : 'both');
  if (client !== undefined && extraWorkloads.length > 0)
    throw wrong('extraWorkloads', 'makeClient for workloads of ordered keys', 'client');
}

/** Validates the result of `makeEnvironment`; fails with `bad_arguments`. */
export function checkEnvironment(environment: Environment | undefined): Environment {
  if (environment?.system !== undefined) return environment;
  throw wrong('makeEnvironment', 'it to return an environment', inspect(environment, { depth: 0 }));
}

function wrong(what: string, expected: string, found: unknown): ChaosError {
  return new ChaosError('bad_arguments', `${what}: expected ${expected}, found ${String(found)}`);
}
