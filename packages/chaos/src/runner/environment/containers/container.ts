// A node's container, as used by both the docker and the compose environment. This class inspects the container, lists
// its processes, kills it, queues commands for it, and notices its exits. The two environments differ in who creates
// the container and in how they pause it. `ContainerNode` stops the processes with signals from an agent inside the
// container. `ComposeNode` uses the engine's freezer, since a service's image may not contain Node.js.
import type { Shutdown } from '../environment.ts';
import { Child } from '../process/child.ts';
import { ContainerExits } from '../process/exits/container-exits.ts';
import type { ExitReporter } from '../process/exits/exit-reporter.ts';
import { ServerWatch, type WatchedNode } from '../process/exits/server-watch.ts';
import type { Shell } from '../shell.ts';
import { containerState, isStopped, type ContainerState } from './container-state.ts';
import { docker, lines, UnansweredError } from './docker/docker-cli.ts';

const KILL_MS = 30_000;
/** The exit code after SIGKILL. */
const KILLED = 137;

export interface ContainerOptions {
  /** The name or the id by which the engine knows it. */
  readonly name: string;
  readonly isPodman: boolean;
  readonly reporter: ExitReporter;
  /** The node that runs in it. */
  readonly node: Pick<WatchedNode, 'id' | 'listeners' | 'pids'>;
}

/** Runs programs in the container of that name. `flags` are those of `docker exec`. */
export function containerShell(name: string, flags: readonly string[]): Shell {
  return (argv) => ['docker', 'exec', '-i', ...flags, name, ...argv];
}

export class Container {
  readonly name: string;
  /** Reports the exits of the container itself. */
  readonly exits: ContainerExits;
  /** Reports the exits of servers inside a container that keeps running. */
  readonly servers: ServerWatch;
  readonly #isPodman: boolean;
  #queue: Promise<unknown> = Promise.resolve();

  constructor({ name, isPodman, reporter, node }: ContainerOptions) {
    this.name = name;
    this.#isPodman = isPodman;
    this.exits = new ContainerExits(node.id, name, reporter);
    const watched = { ...node, isCommandWatched: () => true, log: () => this.exits.takeLog() };
    this.servers = new ServerWatch(watched, reporter);
  }

  /** Runs `act` after all previously queued actions, since the operators and the nemesis may act at the same time. */
  enqueue<Result>(act: () => Promise<Result>): Promise<Result> {
    const done = this.#queue.then(act);
    this.#queue = done.catch(() => undefined);
    return done;
  }

  async state(): Promise<ContainerState> {
    return await containerState(this.name);
  }

  /**
   * The ids of the container's processes on the engine's machine. The list is empty if the container is not running.
   */
  async pids(): Promise<readonly number[]> {
    // Podman's `pid` is the id inside the container, which belongs to a different process on this computer.
    const column = this.#isPodman ? ['hpid'] : ['-o', 'pid'];
    const table = await docker(['top', this.name, ...column]).catch(async (error: unknown) => {
      if ((await this.state()).runs) throw error;
      return '';
    });
    return lines(table)
      .slice(1)
      .map(Number)
      .filter((pid) => pid > 0);
  }

  shell(flags: readonly string[] = []): Shell {
    return containerShell(this.name, flags);
  }

  /** Resolves with false if the container had already exited on its own. */
  async kill(): Promise<boolean> {
    return await this.change(['kill', '--signal', 'KILL'], isStopped);
  }

  /**
   * Sends the container its configured stop signal. The engine kills the container after the grace period, and does not
   * apply its restart policy.
   */
  async stop(graceMs: number, signal?: AbortSignal): Promise<Shutdown> {
    const [seconds, beginMs] = [Math.ceil(graceMs / 1000), Date.now()];
    await docker(['stop', '-t', String(seconds), this.name], { timeoutMs: graceMs + KILL_MS, signal }).catch(
      () => this.kill(),
    );
    const state = await this.state();
    const crash = await this.exits.crashOfStop(state, beginMs);
    return { wasKilled: state.exitCode === KILLED, ...(crash && { crash }) };
  }

  /**
   * Runs a docker command on the container. Resolves with false if the engine refused because `isDone` was already
   * true.
   */
  async change(args: readonly string[], isDone: (state: ContainerState) => boolean): Promise<boolean> {
    try {
      await docker([...args, this.name]);
      return true;
    } catch (error) {
      if (!isDone(await this.state())) throw error;
      // A command without an answer may still have caused the change. For example, the engine delays the kill of a
      // paused container until a health check that was just starting has timed out.
      return error instanceof UnansweredError;
    }
  }

  /** Rejects if it still runs after `timeoutMs`. */
  async awaitExit(timeoutMs: number): Promise<void> {
    await docker(['wait', this.name], { timeoutMs });
  }

  /** Resolves at its exit, or after `timeoutMs`. Unlike `awaitExit`, it does not keep the process alive. */
  async watchExit(timeoutMs: number): Promise<void> {
    const wait = new Child(['docker', 'wait', this.name], { stdio: 'ignore', detached: false }).unref();
    const timer = setTimeout(() => wait.kill(), timeoutMs).unref();
    await wait.ended;
    clearTimeout(timer);
  }
}
