import { existsSync } from 'node:fs';
import { resolve } from 'node:path';

import { TRANSACTION_MODELS } from '@seaworthy/porcupine/internal';

import { ChaosError } from '../errors.ts';
import { EtcdClient } from '../runner/clients/etcd-client.ts';
import { programClient } from '../runner/clients/program-client.ts';
import { chooseEnvironment } from '../runner/environment/choose-environment.ts';
import { createSshEnvironment } from '../runner/environment/ssh/ssh-environment.ts';
import type { SystemUnderTest } from '../runner/environment/system.ts';
import { faultsNamed, SINGLE } from '../runner/nemesis/faults/index.ts';
import type { FaultPlan } from '../runner/nemesis/interface/fault-plan.ts';
import type { Nemesis } from '../runner/nemesis/interface/nemesis.ts';
import { nemesis, thoroughNemesis } from '../runner/nemesis/make-nemesis.ts';
import type { Experiment } from '../runner/run/setup/experiment.ts';
import { numberedNodes } from '../runner/run/setup/settings.ts';
import {
  isOrderedKeysName,
  SINGLE_KEY_WORKLOAD_NAMES,
  ORDERED_KEYS_WORKLOAD_NAMES,
} from '../runner/workloads/workload-names.ts';
import { naiveSystem } from '../seaworthy/naive/naive-system.ts';
import { Operators } from '../seaworthy/operators/operators.ts';
import { TlsUpgradeConnector } from '../seaworthy/operators/tls-upgrade-connector.ts';
import { HttpClient } from '../seaworthy/system/http-client.ts';
import { SeaworthyClient } from '../seaworthy/system/seaworthy-client.ts';
import { seaworthyNemesis } from '../seaworthy/system/seaworthy-nemesis.ts';
import { seaworthyServer } from '../seaworthy/system/server.ts';
import { seaworthyWorkloadClient } from '../seaworthy/system/workload-client.ts';
import { DEFAULTS } from '../util/defaults.ts';
import { definedOf } from '../util/defined-of.ts';
import { pauseFor } from '../util/pause-for.ts';
import { faultsOf, refuseSettings, type RunSettings } from './options.ts';
import { commandOfClient, sshOf } from './test-of-settings.ts';
import { workloadOfSettings } from './workload-of-settings.ts';

/** In seconds. */
const TIME_LIMIT = 120;
/**
 * A run that is longer than this has only the `kv` workload by default, because the check of ordered keys must hold
 * their whole history in memory.
 */
const ORDERED_KEYS_LIMIT = DEFAULTS.seaworthy.orderedKeysSeconds;
/**
 * A node that is starting takes processor time away from the running nodes. The timeouts are long so that the running
 * nodes do not mistake the delay for a failure.
 */
const TIMING_WITH_OPERATORS = { electionTimeoutMs: 1000, heartbeatMs: 200 };
/** With the server's defaults, no node would create or receive a snapshot during a run. */
const FREQUENT_SNAPSHOTS = ['--snapshot-every-entries', '1500', '--keep-entries', '300'];
/** With `--operators`, a request that is retried for this long must succeed. */
const OPERATION_TIMEOUT_MS = 60_000;

/** One run of a built-in system: Seaworthy, or the naive store that speaks its HTTP API. Throws `bad_arguments`. */
export function seaworthyExperiment(settings: RunSettings, seed: number, plan?: FaultPlan): Experiment {
  const {
    env = 'auto',
    timeLimit = TIME_LIMIT,
    rate = DEFAULTS.seaworthy.rate,
    system: name = 'seaworthy',
  } = settings;
  const ssh = sshOf({}, settings);
  const { nodes: count = plan?.nodes.length ?? ssh?.hosts.length ?? DEFAULTS.seaworthy.nodes } = settings;
  if (typeof count !== 'number')
    throw new ChaosError(
      'bad_arguments',
      `--nodes: expected a whole number from 1 to 9 for the system ${name}`,
    );
  refuseSettings(settings, ['variant'], 'requires a test file, or an example as --system');
  refuseSettings(settings, ['port', 'allowOutside', 'setUpServices'], 'requires --compose');
  if (ssh !== undefined) refuseSettings(settings, ['env', 'operators'], 'cannot be combined with --ssh');
  if (name === 'naive') refuseSettings(settings, ['sync'], 'is only for the system seaworthy');
  const nodes = numberedNodes(count);
  const connector = new TlsUpgradeConnector();
  const system = name === 'naive' ? naiveSystem() : seaworthyOf(settings, connector);
  const operators = operatorsOf(settings, system, connector);
  const faults = nemesisOf(settings, seed, plan);
  const { keys, minOperations, diskSize, waive } = settings;
  return {
    name: settings.name ?? `${name}-${settings.workload ?? 'kv'}`,
    nodes,
    makeEnvironment: async (given, checkOutline) => {
      checkOutline?.({ name: undefined, system, nodes: nodes.map((id) => ({ id, clientUrl: '' })) });
      const prepared = (await operators?.prepare(given.directory, nodes)) ?? system;
      const options = { ...given, system: prepared, ...definedOf({ diskMegabytes: diskSize }) };
      if (ssh !== undefined) return await createSshEnvironment({ ...options, ssh });
      return await chooseEnvironment(env, { ...options, prefersNamespaces: name === 'seaworthy' });
    },
    hasRaftLogs: name !== 'naive',
    ...clientsOf(settings),
    nemesis: operators === null ? faults : withOperators(faults, operators),
    ...(operators === null
      ? {}
      : {
          makeClient: operators.makeClient,
          operationTimeoutMs: OPERATION_TIMEOUT_MS,
          finalCheck: () => operators.tearDown(),
        }),
    // The operators take nodes down in addition to those that the faults take down.
    tolerates:
      settings.tolerates ?? (name === 'seaworthy' && operators === null ? Math.floor((count - 1) / 2) : 0),
    seed,
    timeLimitSeconds: timeLimit,
    isOpenEnded: settings.timeLimit === undefined && operators === null,
    concurrency: settings.concurrency ?? DEFAULTS.clientsPerNode * count,
    ratePerSecond: rate,
    ...definedOf({ keys, minOperations, waive, strict: settings.strict }),
  };
}

/** The workload, and the kind of client that can perform it. */
function clientsOf(
  settings: RunSettings,
): Pick<Experiment, 'workload' | 'extraWorkloads' | 'client' | 'makeClient'> {
  const { system, api, client, operators, timeLimit = TIME_LIMIT } = settings;
  const workload = workloadOfSettings(settings) ?? 'kv';
  const name = settings.workload ?? 'kv';
  const hasEveryApi = usesSingleKeys(settings) || TRANSACTION_MODELS.some((model) => model === name);
  if (api === 'etcd' && (system === 'naive' || client !== undefined || !hasEveryApi))
    throw new ChaosError(
      'bad_arguments',
      '--api etcd: works with the system seaworthy and the workloads kv, register, list-append and rw-register',
    );
  if (client !== undefined) return { workload, client: programClient(commandOfClient(client)) };
  if (system === 'naive' && !usesSingleKeys(settings))
    throw new ChaosError('bad_arguments', `--workload: the system naive has no ${name}`);
  if (system === 'naive') return { workload, makeClient: () => new HttpClient() };
  if (api === 'etcd') return { workload, makeClient: () => new EtcdClient() };
  if (!hasEveryApi && !isOrderedKeysName(name)) return { workload, client: seaworthyWorkloadClient(name) };
  const hasAll = settings.workload === undefined && operators !== true && timeLimit <= ORDERED_KEYS_LIMIT;
  return {
    workload,
    makeClient: () => new SeaworthyClient(),
    ...(hasAll ? { extraWorkloads: [...ORDERED_KEYS_WORKLOAD_NAMES, 'list-append'] } : {}),
  };
}

function usesSingleKeys({ workload = 'kv' }: RunSettings): boolean {
  return SINGLE_KEY_WORKLOAD_NAMES.some((name) => name === workload);
}

function nemesisOf(settings: RunSettings, seed: number, plan: FaultPlan | undefined): Nemesis {
  const { system = 'seaworthy', operators = false, overlap, interval } = settings;
  const faults = faultsOf(settings);
  // The operators have certificates only for the initial nodes.
  const except = operators ? ['membership'] : [];
  if (faultsNamed(faults ?? []).some((fault) => faultsNamed(except).includes(fault)))
    throw new ChaosError('bad_arguments', '--operators: cannot be combined with membership faults');
  const make = system === 'seaworthy' && !operators ? seaworthyNemesis : nemesis;
  const intervalMs = interval && 1000 * interval;
  // Operators would not begin their work during an outage.
  const made = make({
    faults: faults ?? (operators ? [SINGLE] : undefined),
    except,
    overlap,
    intervalMs,
    seed,
    plan,
  });
  return settings.thorough === true ? thoroughNemesis(made) : made;
}

/** Null without `--operators`. */
function operatorsOf(
  settings: RunSettings,
  system: SystemUnderTest,
  connector: TlsUpgradeConnector,
): Operators | null {
  const {
    operators = false,
    from,
    api,
    client,
    system: name = 'seaworthy',
    timeLimit = TIME_LIMIT,
  } = settings;
  if (!operators) {
    if (from === undefined) return null;
    throw new ChaosError('bad_arguments', '--from: requires --operators');
  }
  if (api === 'etcd' || name !== 'seaworthy' || client !== undefined || !usesSingleKeys(settings))
    throw new ChaosError(
      'bad_arguments',
      '--operators: works with the system seaworthy, its own API, and the workloads kv and register',
    );
  refuseSettings(settings, ['plan', 'shrink', 'thorough'], 'cannot be combined with --operators');
  if (from !== undefined && !existsSync(from))
    throw new ChaosError('bad_arguments', `--from: file not found: ${resolve(from)}`);
  return new Operators({ system, connector, older: from, timeLimitMs: 1000 * timeLimit });
}

/**
 * Runs the operators alongside the faults. The operators run until their signal is aborted. That signal is aborted at
 * the time limit, even if the nemesis continues for longer.
 */
function withOperators(faults: Nemesis, operators: Operators): Nemesis {
  return {
    ...faults,
    names: [...faults.names, ...operators.names],
    namesIn: async (environment) => [
      ...((await faults.namesIn?.(environment)) ?? faults.names),
      ...operators.names,
    ],
    run: async (context) => {
      const timeIsUp = new AbortController();
      await Promise.all([
        faults.run(context),
        operators.run({ ...context, signal: timeIsUp.signal }),
        // A timer may fire slightly early, and the operators would mistake an early abort for an interruption.
        pauseFor((context.timeLimitMs ?? 0) + 10, context.signal).then(() => timeIsUp.abort()),
      ]);
    },
  };
}

function seaworthyOf(
  { server, image, operators, sync, ssh, client }: RunSettings,
  connector: TlsUpgradeConnector,
): SystemUnderTest {
  if (server !== undefined && !existsSync(server))
    throw new ChaosError('bad_arguments', `--server: file not found: ${resolve(server)}`);
  const isOwnRelease = server === undefined && image === undefined;
  const system = seaworthyServer({
    // Over SSH the compile cache is not used, so that the other machines need only the single-file program.
    usesCompileCache: isOwnRelease && ssh === undefined,
    // The operators' certificates, and the network of a client program, know only the published ports.
    keepsNetwork: isOwnRelease && operators !== true && client === undefined,
    ...(server === undefined ? {} : { program: resolve(server) }),
    flags: [...(sync === undefined ? [] : ['--sync', sync]), ...(isOwnRelease ? FREQUENT_SNAPSHOTS : [])],
    ...(operators === true ? { reach: connector, ...TIMING_WITH_OPERATORS } : {}),
  });
  if (image === undefined) return system;
  if (system.container === undefined)
    throw new ChaosError('bad_arguments', '--image: this installation cannot run containers');
  return { ...system, container: { ...system.container, image: { name: image } } };
}
