import { randomInt } from 'node:crypto';
import { resolve } from 'node:path';
import { existsSync } from 'node:fs';

import { EtcdClient } from '../clients/etcd-client.ts';
import { chooseEnvironment } from '../environment/choose-environment.ts';
import type { SystemUnderTest } from '../environment/system.ts';
import { ChaosError } from '../errors.ts';
import { faultsNamed, NEMESIS_NAMES } from '../nemesis/faults/index.ts';
import { nemesis } from '../nemesis/make-nemesis.ts';
import type { Nemesis } from '../nemesis/nemesis.ts';
import { exitCodeOf } from '../run/exit-codes.ts';
import type { Experiment } from '../run/experiment.ts';
import { listenForInterrupts } from '../run/interrupt.ts';
import type { Output } from '../run/progress.ts';
import { defaultStore } from '../run/run-folder.ts';
import { summarize } from '../run/summary.ts';
import { Operators } from '../scenarios/operators/operators.ts';
import { TlsUpgradeConnector } from '../scenarios/operators/tls-upgrade-connector.ts';
import { naiveSystem } from '../systems/naive/naive-system.ts';
import { HttpClient } from '../systems/seaworthy/http-client.ts';
import { runExperiment } from '../systems/seaworthy/run-experiment.ts';
import { SeaworthyClient } from '../systems/seaworthy/seaworthy-client.ts';
import { seaworthyNemesis } from '../systems/seaworthy/seaworthy-nemesis.ts';
import { seaworthyServer } from '../systems/seaworthy/server.ts';
import { pauseFor } from '../util/pause-for.ts';
import { nearestName } from '../util/unknown-names.ts';
import { KEYS_WORKLOAD_NAMES } from '../workload/make-workload.ts';
import { readJsonFile, startFolder } from './files.ts';
import { commandOf, FLAGS, readSettings, type RunSettings } from './options.ts';

/** In seconds. */
const TIME_LIMIT = 90;
/** Starting nodes take processor time from the running ones, which must not mistake that for a failure. */
const TIMING_WITH_OPERATORS = { electionTimeoutMs: 1000, heartbeatMs: 200 };
/** With `--operators`, a request that is retried for this long must succeed. */
const OPERATION_TIMEOUT_MS = 60_000;

/** Runs an experiment from a file, from flags, or from both (flags win); returns the exit code. */
export async function runCommand(
  file: string | undefined,
  flags: Readonly<Record<string, unknown>>,
  output: Output,
): Promise<number> {
  const settings = {
    ...(file === undefined ? {} : await readExperimentFile(file)),
    ...readSettings(flags, FLAGS),
  };
  const experiment = toExperiment(settings, output);
  const store = resolve(settings.store ?? defaultStore(startFolder()));
  const interrupt = listenForInterrupts((text) => output.write(`\n${text}\n`));
  try {
    const outcome = await runExperiment(experiment, {
      store,
      output,
      signal: interrupt.signal,
      keepData: settings.keep ?? false,
      command: ({ name }) =>
        commandOf({ ...settings, env: name === 'docker' ? name : 'local', seed: experiment.seed }),
    });
    output.write(`${summarize(outcome.experiment, outcome.results, outcome.folder.file('report'))}\n`);
    return exitCodeOf(outcome.results.verdict);
  } finally {
    interrupt.dispose();
  }
}

async function readExperimentFile(path: string): Promise<RunSettings> {
  return readSettings(await readJsonFile(path, { unreadable: 'cannot read the experiment' }), path);
}

function toExperiment(settings: RunSettings, output: Output): Experiment {
  const {
    env = 'auto',
    nodes: count = 5,
    timeLimit = TIME_LIMIT,
    workload,
    seed = randomInt(0, 2 ** 32),
    rate = 200,
    system: systemName = 'seaworthy',
  } = settings;
  if (systemName === 'naive' && KEYS_WORKLOAD_NAMES.some((name) => name === workload))
    throw new ChaosError('bad_arguments', `--workload: the system naive has no ${workload}`);
  const isEtcd = settings.api === 'etcd';
  if (isEtcd && (systemName === 'naive' || KEYS_WORKLOAD_NAMES.some((name) => name === workload)))
    throw new ChaosError(
      'bad_arguments',
      '--api etcd: works with the system seaworthy and the workloads kv and register',
    );
  const hasAll = workload === undefined && systemName !== 'naive' && !isEtcd && settings.operators !== true;
  const besides = hasAll ? { besides: KEYS_WORKLOAD_NAMES } : {};
  const nodes = Array.from({ length: count }, (_, i) => `n${i + 1}`);
  const connector = new TlsUpgradeConnector();
  const system = systemName === 'naive' ? naiveSystem() : seaworthyOf(settings, connector);
  const operators = operatorsOf(settings, system, connector);
  const kinds = requestedKinds(settings.nemesis);
  // The operators have certificates only for the initial nodes.
  const except = operators === null ? [] : ['membership'];
  if (faultsNamed(kinds ?? []).some((fault) => faultsNamed(except).includes(fault)))
    throw new ChaosError('bad_arguments', '--operators: not together with faults of the membership');
  const makeNemesis = systemName === 'seaworthy' && operators === null ? seaworthyNemesis : nemesis;
  const faults = makeNemesis({ faults: kinds, except, seed, timeLimitSeconds: timeLimit });
  output.write(`Seed ${seed}.\n`);
  return {
    name: settings.name ?? `${systemName}-${workload ?? 'kv'}`,
    nodes,
    makeEnvironment: async (options) => {
      const prepared = (await operators?.prepare(options.directory, nodes)) ?? system;
      const environment = await chooseEnvironment(env, { ...options, system: prepared });
      output.write(`Environment: ${environment.description}.\n`);
      return environment;
    },
    makeClient:
      operators?.makeClient ??
      (() => (systemName === 'naive' ? new HttpClient() : isEtcd ? new EtcdClient() : new SeaworthyClient())),
    hasRaftLogs: systemName !== 'naive',
    workload: workload ?? 'kv',
    ...besides,
    nemesis: operators === null ? faults : withOperators(faults, operators),
    ...(operators === null
      ? {}
      : { operationTimeoutMs: OPERATION_TIMEOUT_MS, windUp: () => operators.tearDown() }),
    seed,
    timeLimitSeconds: timeLimit,
    concurrency: settings.concurrency ?? 3 * count,
    ratePerSecond: rate,
    ...(settings.keys === undefined ? {} : { keys: settings.keys }),
    ...(settings.minOperations === undefined ? {} : { minOperations: settings.minOperations }),
  };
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
    workload,
    system: name = 'seaworthy',
    timeLimit = TIME_LIMIT,
  } = settings;
  if (!operators) {
    if (from === undefined) return null;
    throw new ChaosError('bad_arguments', '--from: requires --operators');
  }
  if (api === 'etcd' || name !== 'seaworthy' || KEYS_WORKLOAD_NAMES.some((each) => each === workload))
    throw new ChaosError(
      'bad_arguments',
      '--operators: works with the system seaworthy, its own API, and the workloads kv and register',
    );
  if (from !== undefined && !existsSync(from))
    throw new ChaosError('bad_arguments', `--from: file not found: ${resolve(from)}`);
  return new Operators({ system, connector, older: from, timeLimitMs: 1000 * timeLimit });
}

/**
 * The operators run until their signal is aborted, so it fires at the time limit, without the nemesis'
 * overtime.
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
        // A timer may fire a little early, which the operators would take for an interruption.
        pauseFor((context.timeLimitMs ?? 0) + 10, context.signal).then(() => timeIsUp.abort()),
      ]);
    },
  };
}

function seaworthyOf(
  { server, image, operators }: RunSettings,
  connector: TlsUpgradeConnector,
): SystemUnderTest {
  if (server !== undefined && !existsSync(server))
    throw new ChaosError('bad_arguments', `--server: file not found: ${resolve(server)}`);
  const system = seaworthyServer({
    ...(server === undefined ? {} : { program: resolve(server) }),
    ...(operators === true ? { reach: connector, ...TIMING_WITH_OPERATORS } : {}),
  });
  if (image === undefined) return system;
  if (system.container === undefined)
    throw new ChaosError('bad_arguments', '--image: this installation cannot run containers');
  return { ...system, container: { ...system.container, image: { name: image } } };
}

/** Undefined if `--nemesis` was not given; `none` means a run without faults. */
function requestedKinds(names: readonly string[] | undefined): readonly string[] | undefined {
  if (names === undefined) return undefined;
  if (names.length === 1 && names[0] === 'none') return [];
  const unknown = names.filter((name) => !NEMESIS_NAMES.includes(name));
  if (names.length > 0 && unknown.length === 0) return names;
  const found = unknown.map((name) => `${name} (the nearest is ${nearestName(name, NEMESIS_NAMES)})`);
  throw new ChaosError(
    'bad_arguments',
    `--nemesis: expected a list of ${NEMESIS_NAMES.join(', ')}, or none; found ${found.join(', ') || 'nothing'}`,
  );
}
