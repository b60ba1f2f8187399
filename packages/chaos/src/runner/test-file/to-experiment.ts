import { ChaosError } from '../../errors.ts';
import { DEFAULTS } from '../../util/defaults.ts';
import { definedOf } from '../../util/defined-of.ts';
import { describeUnknown } from '../../util/unknown-names.ts';
import type { Client } from '../clients/connection.ts';
import { programClient, serviceClient } from '../clients/program-client.ts';
import type { FaultPlan } from '../nemesis/interface/fault-plan.ts';
import type { Nemesis } from '../nemesis/interface/nemesis.ts';
import { nemesis, thoroughNemesis } from '../nemesis/make-nemesis.ts';
import { checkExperiment } from '../run/setup/check-experiment.ts';
import type { Experiment } from '../run/setup/experiment.ts';
import { atIsolation } from '../run/storing/recorded-workload.ts';
import { parseIsolation } from '../workloads/options.ts';
import { builtInWorkload } from '../workloads/resolve-workload.ts';
import { isOrderedKeysName } from '../workloads/workload-names.ts';
import { defineWorkload, type Workload } from '../workloads/workload.ts';
import { workloads } from '../workloads/workloads.ts';
import { maelstromNodes, maelstromParts } from './maelstrom.ts';
import { place } from './place.ts';
import { readRoles, type Roles } from './roles.ts';
import { parseTest, type ParsedTest, type TestDefinition } from './test-definition.ts';

/** One run of a test, with the faults of `plan` if there is one. Starts nothing; throws `bad_arguments`. */
export function toExperiment(definition: TestDefinition, seed: number, plan?: FaultPlan): Experiment {
  const test = parseTest(definition);
  const { keys, minOperations, operationTimeoutMs, maelstrom } = test;
  const workload = workloadOf(test);
  const given = nemesisOf(test, plan);
  // A stored plan already records whether it is thorough.
  const faults = test.thorough === true && plan === undefined ? thoroughNemesis(given) : given;
  const roles = readRoles(
    maelstrom === undefined ? test : { ...test, nodes: maelstromNodes(test.nodes ?? DEFAULTS.nodes) },
  );
  const { nodes } = roles;
  // Skip this check for a compose file, because one service may have several replicas. Skip it without faults too, so
  // that a client can be debugged on one node.
  if ((test.tolerates ?? 0) >= nodes.length && test.compose === undefined && faults.names?.length !== 0)
    throw new ChaosError('bad_arguments', `tolerates: expected fewer than the ${nodes.length} nodes`);
  const hasDefaultFaults =
    test.nemesis === undefined || ('run' in test.nemesis && test.nemesis.isDefault === true);
  const getsMoreClients = hasDefaultFaults && typeof test.client === 'function';
  // The number of operations that must succeed is derived from this time, without the extra time that the goals add.
  const leastSeconds = Math.max(
    30,
    Math.min(
      hasDefaultFaults ? 40 * countReplicas(roles) : Infinity,
      test.nemesis === undefined ? Infinity : 6 * (faults.names?.length ?? 0),
    ),
  );
  const experiment: Experiment = {
    ...(maelstrom === undefined
      ? systemParts(test, roles, workload.name, faults)
      : maelstromParts(maelstrom, workload.name, seed)),
    nemesis: faults,
    timeLimitSeconds: test.timeLimit ?? leastSeconds,
    isOpenEnded: test.timeLimit === undefined,
    concurrency: test.concurrency ?? defaultConcurrency(roles, workload, getsMoreClients),
    ratePerSecond: test.rate ?? DEFAULTS.rate,
    hasRaftLogs: false,
    nodes,
    workload,
    seed,
    ...definedOf({
      name: test.name,
      availability: test.availability,
      keys,
      minOperations,
      operationTimeoutMs,
      waive: test.waive,
      strict: test.strict,
      rollback: test.rollback,
      tolerates: test.tolerates,
      startTimeoutMs: test.startTimeoutMs,
      callTimeoutMs: test.callTimeoutMs,
    }),
  };
  checkExperiment(experiment);
  return experiment;
}

/**
 * Counts the nodes that faults may hit, except the nodes that are alone in their role. Such nodes are services of an
 * application, and the length of an application's run is set by its goals instead.
 */
function countReplicas({ withFaults, byNode }: Roles): number {
  const roles = [...byNode.values()];
  const isAlone = (node: string): boolean =>
    new Set(roles).size > 1 && roles.filter((role) => role === byNode.get(node)).length === 1;
  return withFaults.filter((node) => !isAlone(node)).length;
}

/**
 * More clients mean more uncommitted entries on a deposed leader, and more requests that a sequence interrupts. So `kv`
 * and `register` get more clients under the default faults, up to the number for which their check stays quick. This
 * does not apply if each client would be a separate program.
 */
function defaultConcurrency(
  roles: Roles,
  { storeModel, isolation, options }: Workload,
  getsMore: boolean,
): number {
  const nodes = Math.max(roles.withClients.length, roles.withFaults.length);
  const usual = DEFAULTS.clientsPerNode * nodes;
  if (!getsMore) return usual;
  const { perNode, most } = DEFAULTS.storeClients;
  if (storeModel !== undefined) return Math.max(usual, Math.min(perNode * nodes, most));
  // A cycle needs transactions that overlap, also on a single node.
  const isBuiltIn = options !== undefined;
  return isBuiltIn && isolation !== undefined ? Math.max(usual, DEFAULTS.transactionClients) : usual;
}

export function workloadOf({
  workload,
  isolation,
}: Pick<TestDefinition, 'workload' | 'isolation'>): Workload {
  const found = typeof workload === 'string' ? builtInWorkload(workload) : defineWorkload(workload);
  const level = parseIsolation(isolation);
  if (found !== undefined) return level === undefined ? found : atIsolation(found, level, 'isolation');
  if (isOrderedKeysName(workload))
    throw new ChaosError(
      'bad_arguments',
      `the workload ${workload as string} needs ordered keys with revisions, so it runs only against Seaworthy or in an experiment with makeClient`,
    );
  throw new ChaosError(
    'bad_arguments',
    describeUnknown('workload', workload as string, Object.keys(workloads)),
  );
}

function systemParts(
  test: ParsedTest,
  roles: Roles,
  workload: string,
  faults: Nemesis,
): Pick<Experiment, 'name' | 'makeEnvironment' | 'client'> {
  const { system, makeEnvironment } = place(test, roles);
  const name = `${system?.name ?? 'compose'}-${workload}`.replace(/^\W|[^\w.-]/g, '_');
  return { name, makeEnvironment, client: clientOf(test, faults) };
}

function clientOf({ client = [], clientService }: ParsedTest, { facilities = [] }: Nemesis): Client {
  if (typeof client === 'function') return client;
  if (clientService === undefined) return programClient(client);
  if (!facilities.includes('clients')) return serviceClient(clientService, client);
  throw new ChaosError(
    'bad_arguments',
    `clientService: the traffic of a client in a service does not pass through the runner; to cut and delay that traffic, make ${clientService} a node with a role of its own, and use the faults that act between nodes`,
  );
}

function nemesisOf(
  { nemesis: faults, overlap, interval, maelstrom }: ParsedTest,
  plan: FaultPlan | undefined,
): Nemesis {
  if (faults === undefined || !('run' in faults)) {
    // A program for Maelstrom cannot report its leader. Exclude `partition-leader`, because the resulting advice to
    // report the leader would only confuse the user.
    const except = maelstrom && faults?.includes('partition-leader') === false ? ['partition-leader'] : [];
    return nemesis({ faults, except, overlap, intervalMs: interval && 1000 * interval, plan });
  }
  const following = plan && faults.following?.(plan);
  const [stray] = Object.keys(definedOf({ overlap, interval, plan: following ? undefined : plan }));
  if (stray === undefined) return following ?? faults;
  throw new ChaosError('bad_arguments', `${stray}: requires a list of faults as the test's nemesis`);
}
