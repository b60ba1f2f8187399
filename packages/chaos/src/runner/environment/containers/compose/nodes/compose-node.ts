import { messageOf } from '../../../../../errors.ts';
import { definedOf } from '../../../../../util/defined-of.ts';
import { pauseFor } from '../../../../../util/pause-for.ts';
import { poll } from '../../../../../util/retry.ts';
import { warn } from '../../../../../util/unknown-names.ts';
import type { PacketNetwork } from '../../../controls/network/packet-network.ts';
import type { EnvironmentNode } from '../../../environment-node.ts';
import type { ProcessCount, Shutdown } from '../../../environment.ts';
import type { ExitReporter } from '../../../process/exits/exit-reporter.ts';
import type { Outages } from '../../../process/exits/outages.ts';
import { LOCAL_SHELL, runIn, type NodeHost } from '../../../shell.ts';
import type { PortSpec } from '../../../system.ts';
import { isStopped, type ContainerState } from '../../container-state.ts';
import { Container } from '../../container.ts';
import { docker } from '../../docker/docker-cli.ts';
import { unescapeDollars, type Service } from '../model/compose-model.ts';
import type { Holder } from '../network/node-addresses.ts';
import { passesHealthCheck } from './health-check.ts';

/**
 * The timeout of one wait for the container's exit. A restart that happens between two such waits is noticed after at
 * most this long.
 */
const WAIT_MS = 5000;
const POLL_MS = 200;
const HOOK_MS = 600_000;
const CLOSE_ORPHANS = 'ss --kill --tcp state fin-wait-1 state fin-wait-2 state closing state last-ack'.split(
  ' ',
);

export interface ComposeNodeOptions {
  readonly id: string;
  readonly container: string;
  readonly logFile: string;
  readonly addresses: () => readonly string[];
  /** Undefined for a node without ports, such as a worker. */
  readonly clientPort: PortSpec | undefined;
  readonly tcpPorts: readonly number[];
  readonly exits: ExitReporter;
  readonly network: PacketNetwork;
  readonly outages: Outages;
  readonly holder: Holder;
  /**
   * Whether the node counts as up only once its health check passes. A check that only the image defines may not suit
   * the command in the compose file.
   */
  readonly usesHealthCheck: boolean;
  readonly isPodman: boolean;
  readonly graceMs: number;
  /**
   * These hooks are run by Compose and not by the engine, so the runner must run them when it stops or starts the
   * container.
   */
  readonly hooks: Pick<Service, 'post_start' | 'pre_stop'>;
}

/** The container of a node. Its network namespace, including the cuts, survives restarts of the container. */
export class ComposeNode implements EnvironmentNode {
  readonly id: string;
  readonly logFile: string;
  readonly container: Container;
  readonly holder: Holder;
  readonly #options: ComposeNodeOptions;
  readonly #closed = new AbortController();
  /** When the container started; undefined while it is down. */
  #startedAt: string | undefined;
  #clientPort: PortSpec | undefined;
  #hasListened = false;
  #isKilled = false;
  #isPaused = false;
  /** Podman does not list the processes of a paused container. */
  #pidsAtPause: readonly number[] = [];

  constructor(options: ComposeNodeOptions) {
    this.id = options.id;
    this.logFile = options.logFile;
    this.#options = options;
    this.holder = options.holder;
    this.#clientPort = options.clientPort;
    this.container = new Container({
      name: options.container,
      isPodman: options.isPodman,
      reporter: options.exits,
      node: {
        id: options.id,
        listeners: () => options.network.listeners(options.id, options.tcpPorts),
        pids: () => this.host.pids(),
      },
    });
  }

  /** The node's host, with its current addresses. */
  get host(): NodeHost {
    return {
      id: this.id,
      addresses: this.#options.addresses(),
      network: this.holder.shell,
      machine: LOCAL_SHELL,
      pids: async () => (await this.#list()).pids,
    };
  }

  get runs(): boolean {
    return this.#startedAt !== undefined;
  }

  get isResponsive(): boolean {
    return this.runs && !this.#isPaused;
  }

  /** Reads the container's state, and catches up with any exit or restart that the runner did not cause. */
  async refresh(): Promise<ContainerState> {
    return await this.container.enqueue(() => this.#refresh());
  }

  /**
   * Keeps watching the container, since its restart policy may start it again. `isNew`: it has never run, and waits for
   * `restart`.
   */
  watch(isNew = false): void {
    this.#isKilled ||= isNew;
    const { signal } = this.#closed;
    const follow = async (): Promise<void> => {
      while (!signal.aborted) {
        if (!this.#isKilled) {
          const { runs, isRestarting, startedAt } = await this.refresh();
          // Both the timeout and Ctrl-C end the command early.
          if (runs) await this.container.watchExit(WAIT_MS);
          else if (!isRestarting) await pauseFor(WAIT_MS, signal, { ref: false });
          else if (this.#options.outages.hasEndedSince(this.id, Date.parse(startedAt)))
            await this.#skipBackOff(startedAt);
        }
        await pauseFor(POLL_MS, signal, { ref: false });
      }
    };
    follow().catch((error: unknown) => {
      if (!signal.aborted) warn(`restarts of ${this.id} are no longer monitored: ${messageOf(error)}`);
    });
  }

  /** The engine treats a kill as a manual stop, so a restart policy does not undo it. */
  async kill(): Promise<void> {
    await this.container.enqueue(async () => {
      this.#isKilled = true;
      await this.container.servers.finish();
      const wasKilled = await this.container.kill();
      this.#forgetStart();
      await this.container.exits.update(undefined, wasKilled);
    });
  }

  async shutDown(signal?: AbortSignal): Promise<Shutdown> {
    return await this.container.enqueue(async () => {
      this.#isKilled = true;
      await this.container.servers.finish();
      if ((await this.#refresh()).runs) await this.#runHooks('pre_stop', signal);
      const shutdown = await this.container.stop(this.#options.graceMs, signal);
      this.container.servers.cancel();
      this.#forgetStart();
      await this.container.exits.update(undefined, true);
      return shutdown;
    });
  }

  async restart(): Promise<void> {
    await this.container.enqueue(async () => {
      // Refresh first, because starting the container would hide an exit that has happened since the last refresh.
      if (this.#isKilled || isStopped(await this.#refresh())) await this.container.exits.begin();
      // Connections that could not finish closing, for example because of a cut, would prevent the server from binding
      // its port.
      const wasDown = !this.runs;
      if (wasDown) await runIn(this.host.network, CLOSE_ORPHANS).catch(() => undefined);
      await this.container.change(['start'], ({ runs }) => runs);
      this.#isKilled = false;
      if ((await this.#refresh()).runs && wasDown) await this.#runHooks('post_start');
    });
  }

  async pause(): Promise<void> {
    await this.container.enqueue(async () => {
      if (this.#options.isPodman) this.#pidsAtPause = (await this.#list()).pids;
      await this.container.change(['pause'], ({ runs, isPaused }) => isPaused || !runs);
    });
    this.#isPaused = this.runs;
  }

  async resume(): Promise<void> {
    await this.container.enqueue(() => this.container.change(['unpause'], ({ isPaused }) => !isPaused));
    this.#isPaused = false;
  }

  /**
   * Counts the node's processes. The engine pauses a container with the cgroup freezer, which is not visible in the
   * state of a process. So the engine's own `paused` flag is used, which it sets once all processes are frozen.
   */
  async processes(): Promise<ProcessCount> {
    const { pids, isPaused } = await this.container.enqueue(() => this.#list());
    // The watch notices a crash only after a delay, so `listens` and `restart` must not rely on the cached state now.
    this.#hasListened = false;
    if (pids.length === 0 && this.runs) await this.#awaitExit();
    return isPaused ? { running: 0, stopped: pids.length } : { running: pids.length, stopped: 0 };
  }

  /** True for a running container that has no ports, or whose sockets cannot be listed. */
  async listens(): Promise<boolean> {
    const [{ network }, clientPort] = [this.#options, this.#clientPort];
    if (this.#startedAt === undefined) return false;
    if (clientPort === undefined || !network.capability.available) return true;
    const startedAt = this.#startedAt;
    const listens = this.#hasListened || (await network.listens(this.id, clientPort));
    if (this.#startedAt === startedAt) this.#hasListened = listens;
    return listens;
  }

  /** From now on, the node counts as up whenever its container is running. */
  giveUpPort(): void {
    this.#clientPort = undefined;
  }

  /** Whether the node listens and is healthy, or else has exited permanently. */
  async hasFinishedStarting(signal: AbortSignal): Promise<boolean> {
    if (!this.runs && isStopped(await this.refresh())) return true;
    if (!(await this.listens())) return false;
    return !this.#options.usesHealthCheck || (await passesHealthCheck(this.container.name, signal));
  }

  /** Ends the watch, waits for pending operations, and reports the last exits. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.container
      .enqueue(async () => {
        await this.container.servers.finish();
        await this.container.exits.update();
      })
      .catch(() => undefined);
  }

  /**
   * Restarts the container at once. The engine doubles its delay after each failed start, up to a minute. A node that
   * failed to start because another node was down would otherwise stay down long after the other one is back, and the
   * system would seem not to recover.
   */
  async #skipBackOff(failedStart: string): Promise<void> {
    await this.container.enqueue(async () => {
      if (this.#isKilled || this.#closed.signal.aborted) return;
      const { isRestarting, startedAt } = await this.#refresh();
      if (!isRestarting || startedAt !== failedStart) return;
      await this.container.exits.update(undefined, await this.container.kill());
      await this.container.exits.begin();
      await this.container.change(['start'], ({ runs, isRestarting: waits }) => runs || waits);
    });
  }

  async #runHooks(field: 'post_start' | 'pre_stop', signal?: AbortSignal): Promise<void> {
    for (const { command = [], user, privileged, working_dir: workdir, environment = {} } of this.#options
      .hooks[field] ?? []) {
      const flags = [
        ...Object.entries(definedOf({ user, privileged, workdir })).map(
          ([name, value]) => `--${name}=${value}`,
        ),
        ...Object.entries(environment).map(
          ([name, value]) => `--env=${name}${value === null ? '' : `=${value}`}`,
        ),
      ];
      await docker(
        ['exec', ...flags, this.container.name, ...command].map((word) => unescapeDollars(String(word))),
        { timeoutMs: HOOK_MS, signal },
      ).catch((error: unknown) => warn(`${field} of ${this.id} failed: ${messageOf(error)}`));
    }
  }

  /** The engine still reports a container as running for a moment after its last process has ended. */
  async #awaitExit(): Promise<void> {
    const startedAt = this.#startedAt;
    const hasExited = (): Promise<boolean> => this.refresh().then(() => this.#startedAt !== startedAt);
    await poll(hasExited, { timeoutMs: WAIT_MS, intervalMs: POLL_MS, signal: this.#closed.signal });
  }

  async #refresh(): Promise<ContainerState> {
    const state = await this.container.state();
    // Not awaited, since reading the logs would delay the next fault.
    void this.container.exits.update(state);
    this.#follow(state);
    return state;
  }

  #follow({ runs, startedAt }: ContainerState): void {
    if (this.#closed.signal.aborted || (runs && startedAt === this.#startedAt)) return;
    this.container.servers.cancel();
    this.#forgetStart();
    if (!runs) return;
    this.#startedAt = startedAt;
    this.container.servers.begin();
  }

  #forgetStart(): void {
    this.#startedAt = undefined;
    this.#hasListened = this.#isPaused = false;
  }

  async #list(): Promise<{ readonly pids: readonly number[]; readonly isPaused: boolean }> {
    const { runs, isPaused } = await this.container.state();
    if (!runs) return { pids: [], isPaused };
    return {
      pids: this.#options.isPodman && isPaused ? this.#pidsAtPause : await this.container.pids(),
      isPaused,
    };
  }
}
