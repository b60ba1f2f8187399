// Lets an ordinary test inject faults. It uses the environments and the faults of a run, but has no workload, plan or
// verdict.
import { randomBytes } from 'node:crypto';
import { mkdir, readFile } from 'node:fs/promises';
import { resolve } from 'node:path';

import { z } from 'zod';

import { ChaosError, messageOf } from '../../errors.ts';
import { definedOf } from '../../util/defined-of.ts';
import { keepAliveUntil } from '../../util/keep-alive.ts';
import { poll } from '../../util/retry.ts';
import { formatDuration } from '../../util/temporal.ts';
import { warn } from '../../util/unknown-names.ts';
import { ClientNetwork } from '../clients/network/client-network.ts';
import { endpointOf, type Endpoint } from '../environment/endpoint.ts';
import type { Environment, Facility } from '../environment/environment.ts';
import { temporaryFolder, type TemporaryFolder } from '../environment/process/cleanup/temporary-folder.ts';
import { pollRoles } from '../environment/role-poller.ts';
import type { ListedFault } from '../nemesis/interface/define-fault.ts';
import { awaitHealth, idsOf } from '../nemesis/interface/nodes.ts';
import { selectFaults } from '../nemesis/planning/select-faults.ts';
import { awaitNodes } from '../run/monitoring/await-nodes.ts';
import { awaitStart } from '../run/monitoring/await-start.ts';
import { formCluster } from '../run/monitoring/form-cluster.ts';
import { CallGuard } from '../run/setup/call-guard.ts';
import { guardEnvironment } from '../run/setup/guard-environment.ts';
import { place } from '../test-file/place.ts';
import { readRoles } from '../test-file/roles.ts';
import { parsePlacement, type PlacementField, type TestDefinition } from '../test-file/test-definition.ts';
import { aimFault, nodesNamed, WHERE_OPTIONS_GO, type FaultTarget } from './aim-fault.ts';
import { guardAssertions } from './assertion-guard.ts';
import { FaultSwitch, type Injection } from './fault-switch.ts';
import { restartCrashed } from './restart-crashed.ts';
import { bindMethods, warnOfSurplus, type InjectedFault, type RunningSystem } from './running-system.ts';
import { SystemServer } from './system-server.ts';
import { warnOfTakenPorts } from './taken-ports.ts';
import { whenIdle } from './when-idle.ts';

const CALL_TIMEOUT_MS = 60_000;

/**
 * The fields of a test that say what runs, and where. With `compose`, `nodes` defaults to all services except the
 * set-up services.
 */
export interface StartOptions<Port extends string = string> extends Pick<
  TestDefinition<Port>,
  PlacementField
> {
  /** The faults of disks and clocks that the test will inject. These must be set up before the nodes start. */
  readonly prepare?: readonly (string | ListedFault)[];
  /**
   * The output of the nodes is kept in the subfolder `logs/` of this folder. Default: a temporary folder, which `stop`
   * removes.
   */
  readonly directory?: string;
}

/** Starts a system or a compose file, and resolves when its nodes answer. */
export function startSystem<Port extends string = string>(
  options: StartOptions<Port>,
): Promise<RunningSystem<Port>>;
export async function startSystem(options: StartOptions, ...surplus: unknown[]): Promise<RunningSystem> {
  expectRealTimers();
  warnOfSurplus('startSystem', surplus, 'all options belong in the first argument');
  return await keepAliveUntil(start(options));
}

async function start(options: StartOptions): Promise<RunningSystem> {
  const more = { prepare: z.array(z.unknown()).optional(), directory: z.string().min(1).optional() };
  const placement = parsePlacement('startSystem', options, more);
  const { compose, nodes = compose === undefined ? undefined : [], startTimeoutMs = 30_000 } = placement;
  const roles = readRoles({ ...placement, ...definedOf({ nodes }) }, { needsClientRoles: false });
  const { makeEnvironment } = place(placement, roles);
  const facilities = selectFaults(options.prepare ?? [], []).faults.flatMap(
    (fault) => fault.facilities ?? [],
  );
  const temporary = options.directory === undefined ? await temporaryFolder('seaworthy-system-') : undefined;
  const directory = resolve(temporary?.path ?? options.directory ?? '');
  let system: ScriptedSystem | undefined;
  try {
    await mkdir(directory, { recursive: true });
    const runId = randomBytes(4).toString('hex');
    const environment = await makeEnvironment({
      nodes: roles.nodes,
      runId,
      directory,
      facilities,
      startTimeoutMs,
    });
    system = new ScriptedSystem(environment, {
      facilities,
      startTimeoutMs,
      temporary,
      prepared: options.prepare ?? [],
    });
    await system.start();
    return system;
  } catch (error) {
    // The first failure is the one to report.
    await (system?.stop() ?? temporary?.remove())?.catch(() => undefined);
    throw error;
  }
}

interface Settings {
  readonly facilities: readonly Facility[];
  readonly startTimeoutMs: number;
  readonly temporary: TemporaryFolder | undefined;
  readonly prepared?: readonly (string | ListedFault)[];
}

/** @internal */
export class ScriptedSystem implements RunningSystem {
  readonly #settings: Settings;
  readonly #guard = new CallGuard();
  readonly #environment: Environment;
  readonly #network: ClientNetwork;
  readonly #faults: FaultSwitch;
  readonly #checkAssertions: () => Promise<void>;
  readonly #stopped = new AbortController();
  readonly #injections = new WeakMap<InjectedFault, readonly Injection[]>();
  /** The nodes that were restarted while another fault was in force, and may not be healthy yet. */
  readonly #unchecked = new Set<string>();
  #cancelIdleStop: (() => void) | undefined;
  #server: Promise<SystemServer> | undefined;
  #queue: Promise<unknown> = Promise.resolve();
  #stopping: Promise<void> | undefined;

  constructor(environment: Environment, settings: Settings) {
    this.#settings = settings;
    this.#environment = guardEnvironment(environment, this.#guard, CALL_TIMEOUT_MS, settings);
    this.#network = new ClientNetwork(this.#environment, true);
    this.#faults = new FaultSwitch(this.#environment, this.#stopped.signal);
    this.#checkAssertions = guardAssertions(this.#environment);
    bindMethods(this);
  }

  get nodes(): Endpoint[] {
    const routed = this.#network.nodes;
    return this.#environment.nodes.map((node) => endpointOf(routed.find(({ id }) => id === node.id) ?? node));
  }

  async start(): Promise<void> {
    const [environment, { startTimeoutMs }, { signal }] = [this.#environment, this.#settings, this.#stopped];
    await warnOfTakenPorts(environment);
    await environment.start();
    await this.#network.open();
    await formCluster(environment, startTimeoutMs, signal);
    await awaitStart(environment, startTimeoutMs, [this.#guard.misuse]);
    this.#guard.misuse.throwIfAborted();
    for (const id of idsOf(environment))
      if ((await environment.isHealthy?.(id)) === false)
        warn(`${id} is unhealthy; waiting for its health check to pass`);
    await this.#awaitAnswers(idsOf(environment));
    await this.#awaitHealth(idsOf(environment));
    const isLed = async (): Promise<boolean> =>
      environment.system.leadership === 'none' || (await pollRoles(environment)).leader !== undefined;
    if (!(await poll(isLed, { timeoutMs: startTimeoutMs, intervalMs: 100 })))
      throw new ChaosError('no_leader', `no node became the leader within ${formatDuration(startTimeoutMs)}`);
    await environment.disks?.sync();
    environment.unref?.();
    // If this stop fails, whatever it leaves behind is removed when the process exits.
    this.#cancelIdleStop = whenIdle(() => void this.stop().catch((error: unknown) => warn(messageOf(error))));
  }

  node(name: string, ...surplus: unknown[]): Endpoint {
    warnOfSurplus('node', surplus);
    const [first] = nodesNamed(this.#environment, name);
    return this.nodes.find(({ id }) => id === first) as Endpoint;
  }

  async inject(
    given: string | ListedFault,
    target?: FaultTarget,
    ...surplus: unknown[]
  ): Promise<InjectedFault> {
    warnOfSurplus('inject', surplus, WHERE_OPTIONS_GO);
    const aimed = aimFault(given, target, this.#environment);
    const provided = [...this.#settings.facilities, 'clients'];
    const unprepared = aimed.find(({ facilities = [] }) => facilities.some((one) => !provided.includes(one)));
    if (unprepared !== undefined)
      throw new ChaosError(
        'fault_unsupported',
        `${unprepared.name} must be set up before the system starts: list it in the option prepare (not every environment supports this fault)`,
      );
    const injections = await this.#inTurn(async () => {
      this.#stopped.signal.throwIfAborted();
      const started = await this.#faults.start(aimed);
      const stopping = started.filter(({ fault }) =>
        fault.effects?.some((one) => one === 'stops' || one === 'shuts-down'),
      );
      await this.#network.links.follow(
        stopping.flatMap(({ state }) => state.nodes),
        'stopped',
      );
      return started;
    });
    const heal = (): Promise<void> => this.#heal(() => injections);
    const injected = { heal, [Symbol.asyncDispose]: heal };
    this.#injections.set(injected, injections);
    return injected;
  }

  async heal(...surplus: unknown[]): Promise<void> {
    warnOfSurplus('heal', surplus);
    await this.#heal(() => [...this.#faults.active]);
  }

  async logs(name: string, ...surplus: unknown[]): Promise<string> {
    warnOfSurplus('logs', surplus);
    this.#stopped.signal.throwIfAborted();
    const environment = this.#environment;
    const read = (id: string): Promise<string> =>
      environment.readLog?.(id) ?? readFile(environment.logFile(id), 'utf8');
    let ids: string[];
    try {
      ids = nodesNamed(environment, name);
    } catch (unknown) {
      // A service of a compose file need not be a node.
      if (environment.name !== 'compose') throw unknown;
      return await read(name).catch(() => Promise.reject(unknown as Error));
    }
    const logs = await Promise.all(ids.map(read)).catch((cause: unknown) => {
      throw new ChaosError('environment_failed', `cannot read the log of ${name}: ${messageOf(cause)}`, {
        cause,
      });
    });
    return logs.join('');
  }

  async share(...surplus: unknown[]): Promise<string> {
    warnOfSurplus('share', surplus);
    this.#stopped.signal.throwIfAborted();
    const parts = {
      system: this,
      network: this.#network,
      prepared: this.#settings.prepared ?? [],
      heal: (faults: readonly InjectedFault[]): Promise<void> =>
        this.#heal(() => faults.flatMap((fault) => this.#injections.get(fault) ?? [])),
    };
    return (await (this.#server ??= SystemServer.listen(parts))).address;
  }

  async stop(...surplus: unknown[]): Promise<void> {
    warnOfSurplus('stop', surplus);
    this.#stopped.abort(new ChaosError('interrupted', 'the system was stopped'));
    this.#cancelIdleStop?.();
    await (this.#stopping ??= keepAliveUntil(this.#queue.then(() => this.#stop())));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stop();
  }

  #heal(select: () => readonly Injection[]): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#stopped.signal.aborted) return;
      const injections = select().filter((one) => this.#faults.active.has(one));
      // The nodes that these faults have stopped get only one start. A second start would hide that a node does not
      // recover from its stop.
      const stopped = injections.flatMap(({ fault, state }) =>
        fault.effects?.some((effect) => effect === 'stops' || effect === 'shuts-down') ? state.nodes : [],
      );
      const restarted = await this.#faults.stop(injections);
      let starting = [...restarted, ...(await this.#restartCrashed(stopped))];
      const started: string[] = [];
      // Another node may crash while these nodes are starting.
      while (starting.length > 0) {
        await this.#awaitAnswers(starting);
        started.push(...starting);
        starting = await this.#restartCrashed(started);
      }
      await this.#network.links.follow(started, 'restarted');
      for (const id of started) this.#unchecked.add(id);
      // Skip the health checks while a fault is active, because the fault may well make them fail.
      if (this.#faults.active.size > 0) return;
      await this.#awaitHealth([...this.#unchecked]).finally(() => this.#unchecked.clear());
    });
  }

  /**
   * Restarts the nodes that a fault has caused to crash, so that the next test does not find them dead. Returns them.
   */
  async #restartCrashed(except: readonly string[]): Promise<string[]> {
    if (this.#faults.active.size > 0) return [];
    const ids = idsOf(this.#environment).filter((id) => !except.includes(id));
    return await restartCrashed(this.#environment, ids, this.#settings.startTimeoutMs, this.#stopped.signal);
  }

  async #stop(): Promise<void> {
    try {
      (await this.#server?.catch(() => undefined))?.close();
      // Stop the faults first, because a fault may have timers, or may have changed something outside the environment.
      await this.#faults.stop([...this.#faults.active]).catch(() => undefined);
      await this.#network.close().finally(() => this.#environment.stop());
      await this.#checkAssertions();
    } finally {
      this.#guard.close();
      await this.#settings.temporary?.remove();
    }
  }

  async #awaitAnswers(ids: readonly string[]): Promise<void> {
    const nodes = this.#environment.nodes.filter(({ id }) => ids.includes(id));
    const [absent] = await awaitNodes(
      this.#environment,
      this.#settings.startTimeoutMs,
      this.#stopped.signal,
      nodes,
    );
    if (absent !== undefined)
      throw new ChaosError('environment_failed', `${absent.node} did not come up: ${absent.why}`);
  }

  async #awaitHealth(ids: readonly string[]): Promise<void> {
    const { signal } = this.#stopped;
    for (const id of ids)
      if (
        !(await awaitHealth(this.#environment, id, signal, 2 * this.#settings.startTimeoutMs)) &&
        !signal.aborted
      )
        throw new ChaosError('environment_failed', `the health check of ${id} does not pass`);
  }

  async #inTurn<Result>(act: () => Promise<Result>): Promise<Result> {
    expectRealTimers();
    const done = keepAliveUntil(this.#queue.then(act));
    this.#queue = done.catch(() => undefined);
    return await done;
  }
}

/**
 * With fake timers, a poll would wait forever. Vitest and Sinon mark their fake functions in a way that is detected
 * here.
 */
function expectRealTimers(): void {
  if ('clock' in setTimeout)
    throw new ChaosError('bad_test', 'faults need real timers: turn fake timers off for this call');
}
