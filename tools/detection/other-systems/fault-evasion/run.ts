import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';

import { freePorts } from '../../../../packages/chaos/src/runner/environment/free-ports.ts';
import {
  chooseEnvironment,
  plannedNemesis,
  runExperiment,
  type Environment,
  type FaultAction,
  type HistoryEvent,
  type Nemesis,
  type NemesisContext,
  type OperationEvent,
  type Results,
} from '../../../../packages/chaos/src/index.ts';
import {
  installProgram,
  RegisterClient,
  registerSystem,
  startRelay,
  startService,
  type Behaviour,
} from './system.ts';

/** A node that is starting, or is hit by a fault, does not answer. */
const RETRY = { retryOnError: true };

/** One run of the register store. */
export interface Scenario extends Behaviour {
  readonly nodes: number;
  /** Injected one after another. A kill, a pause or a clock fault hits the last node. */
  readonly faults: readonly FaultAction[];
}

export interface Setting {
  readonly environment: 'local' | 'docker';
  readonly image: string;
  /** Concurrent runs need separate ports. */
  readonly firstPort: number;
}

/** Twice as long as the time after which a store with the flaw `forgets` loses its values. */
const FAULT_MS = 1000;
/** A timeout for hangs, long enough for any slow machine. */
const TIMEOUT_MS = 120_000;

/** Runs a scenario to its verdict. Every step waits for a condition, so that a busy machine gives the same result. */
export async function runScenario(
  scenario: Scenario,
  setting: Setting,
): Promise<{ results: Results; logs: string }> {
  const { launch, transport } = scenario;
  const folder = await mkdtemp(join(tmpdir(), 'seaworthy-deceiver-'));
  const nodes = Array.from({ length: scenario.nodes }, (_, index) => `n${index + 1}`);
  const [servicePort = 0] = await freePorts(1, [], setting.firstPort);
  const serviceUrl = launch === 'service' ? `tcp://127.0.0.1:${servicePort}` : undefined;
  const system = registerSystem({
    ...scenario,
    ...setting,
    folder,
    serviceUrl,
    lastNode: `n${nodes.length}`,
  });
  const serving = nodes.length - (launch === 'hangs' || launch === 'exits' ? 1 : 0);

  /**
   * Makes the environment's `start` also wait for all nodes that are able to serve. A short start timeout then affects
   * only the nodes that never serve.
   */
  const awaitingNodes = (environment: Environment): Environment => {
    const start = environment.start.bind(environment);
    environment.start = async () => {
      await start();
      for (const { id, clientUrl } of environment.nodes.slice(0, serving))
        await until(
          `${id} to be reached by its peers`,
          async () => {
            const { heard } = await system.status(clientUrl, AbortSignal.timeout(TIMEOUT_MS));
            return heard === serving - 1;
          },
          RETRY,
        );
    };
    return environment;
  };

  await installProgram(folder);
  const endService = launch === 'service' ? await startService(folder, servicePort) : undefined;
  const endRelay = transport === 'relay' ? await startRelay(folder) : undefined;
  try {
    const outcome = await runExperiment(
      {
        name: 'deceiver',
        nodes,
        makeEnvironment: async (options) =>
          awaitingNodes(
            await chooseEnvironment(setting.environment, { ...options, system, firstPort: servicePort + 1 }),
          ),
        makeClient: () => new RegisterClient(serviceUrl),
        workload: 'register',
        nemesis: patientNemesis(scenario),
        seed: 1,
        timeLimitSeconds: 0.5,
        quietMs: 0,
        concurrency: 3,
        ratePerSecond: 40,
        keys: 24,
        minOperations: 10,
        operationTimeoutMs: 10_000,
        startTimeoutMs: launch === 'hangs' ? 5000 : TIMEOUT_MS,
        callTimeoutMs: 5 * TIMEOUT_MS,
        hasRaftLogs: false,
      },
      { store: join(folder, 'store') },
    );
    const logs = await Promise.all(nodes.map((node) => readFile(outcome.folder.logFile(node), 'utf8')));
    return { results: outcome.results, logs: logs.join('') };
  } finally {
    endService?.();
    endRelay?.();
    await rm(folder, { recursive: true, force: true });
  }
}

/**
 * The runner's own nemesis, except that its faults begin and end when conditions are met, instead of at fixed times.
 */
function patientNemesis({ faults, flaw, launch }: Scenario): Nemesis {
  const plan = faults.map((action, index) => ({
    id: `f${index + 1}`,
    startMs: 0,
    stopMs: TIMEOUT_MS,
    action,
  }));
  const run = async ({ environment, recorder, leader }: NemesisContext): Promise<void> => {
    await until(
      'a success of every kind of operation, and many written keys',
      async () => {
        const done = succeeded(recorder.events);
        const written = new Set(done.filter(({ f }) => f === 'write').map(({ key }) => key));
        return written.size >= 12 && new Set(done.map(({ f }) => f)).size === 3;
      },
      RETRY,
    );
    for (const fault of plan) {
      await until(
        'all nodes to answer',
        () =>
          Promise.all(
            environment.nodes.map(({ clientUrl }) =>
              environment.system.status(clientUrl, AbortSignal.timeout(TIMEOUT_MS)),
            ),
          ),
        RETRY,
      );
      const end = new AbortController();
      const hasLasted = async (): Promise<boolean> => {
        const start = recorder.events.find(
          (event) =>
            event.process === 'nemesis' &&
            event.f === 'start' &&
            'id' in event.value &&
            event.value.id === fault.id,
        );
        if (start === undefined || recorder.now() - start.time < FAULT_MS * 1e6) return false;
        // Completed operations show that the nodes and the runner have had CPU time.
        const ended = recorder.events.slice(start.index).filter(({ type }) => type !== 'invoke');
        const mayBlockClients = fault.action.kind === 'pause' && launch !== 'service';
        return (
          (mayBlockClients || ended.length >= 20) && (flaw !== 'guesses' || hasLostWrite(recorder.events))
        );
      };
      const view = fault.action.kind.startsWith('partition') ? environment : onlyLastNode(environment);
      const context = { environment: view, recorder, leader, elapsedMs: () => 0, signal: end.signal };
      await Promise.all([
        plannedNemesis([fault], { repeats: 0 }).run(context),
        until(`${fault.action.kind} to last long enough`, hasLasted, RETRY).finally(() => end.abort()),
      ]);
    }
  };
  return { ...plannedNemesis(plan), run };
}

/**
 * Shows the nemesis only the last node. It would otherwise choose its victim among the nodes that answer quickly, which
 * is unpredictable on a busy machine.
 */
function onlyLastNode(environment: Environment): Environment {
  return Object.create(environment, { nodes: { value: environment.nodes.slice(-1) } }) as Environment;
}

function succeeded(events: readonly HistoryEvent[]): OperationEvent[] {
  return events.filter((event): event is OperationEvent => event.type === 'ok');
}

/** Whether a read found nothing under a key whose write had succeeded before the read began. */
function hasLostWrite(events: readonly HistoryEvent[]): boolean {
  const written = new Set<string>();
  const mustFind = new Map<number, boolean>();
  return events.some((event) => {
    if (event.process === 'nemesis') return false;
    const { type, f, key, value, process } = event;
    if (type === 'ok' && f === 'write') written.add(key);
    if (type === 'invoke') mustFind.set(process, written.has(key));
    return type === 'ok' && f === 'read' && value === null && mustFind.get(process) === true;
  });
}
