import { withDeadline } from '../../../util/deadline.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { askStatus } from '../../environment/ask-status.ts';
import type { Interceptors } from '../../environment/environment-wrapper.ts';
import type { Environment, NodeExit } from '../../environment/environment.ts';
import { describeExit } from '../../environment/process/exits/exit-reporter.ts';
import { LogTail } from '../../environment/process/exits/log-tail.ts';
import { fateOf } from './await-nodes.ts';

const POLL_MS = 500;
const RESPONSE_TIMEOUT_MS = 1000;

/** One start of a node, until it is seen to end or the runner ends it. */
interface Start {
  /** When the node's command was first seen to have exited with 0, as a command that starts a daemon does. */
  leftAtMs?: number;
}

/**
 * Finds the exits in an environment without `watchExits`, by polling its `fate`. It misses a node that exits and
 * restarts between two polls.
 */
export class ExitPoller {
  readonly #environment: Environment;
  readonly #report: (exit: NodeExit) => void;
  readonly #starts = new Map<string, Start>();
  /** The nodes that were seen to exit. Something other than the runner may start them again. */
  readonly #crashed = new Set<string>();
  readonly #logs = new Map<string, LogTail>();
  readonly #over = new AbortController();

  constructor(environment: Environment, report: (exit: NodeExit) => void) {
    this.#environment = environment;
    this.#report = report;
  }

  /** If a call would hide an exit, the node is checked first. */
  readonly interceptors: Interceptors = {
    'environment.start': (call) => this.#start(call),
    'environment.stop': (call) => this.#stop(call),
    'environment.kill': (call, node) => this.#change(node, false, call),
    'environment.shutDown': (call, node) => this.#change(node, false, call),
    'environment.pool.empty': (call, node) => this.#change(node, false, call),
    'environment.restart': (call, node) => this.#change(node, true, call),
    'environment.replace': (call, node) => this.#change(node, true, call),
    'environment.pool.add': (call, node) => this.#change(node, true, call),
  };

  async #start(call: () => unknown): Promise<void> {
    await call();
    for (const { id } of this.#environment.nodes) this.#starts.set(id, {});
    void this.#poll();
  }

  async #stop(call: () => unknown): Promise<void> {
    this.#over.abort();
    await Promise.all([...this.#starts.keys()].map((node) => this.#check(node, true)));
    this.#starts.clear();
    await call();
  }

  async #change<Result>(node: string, starts: boolean, call: () => Promise<Result>): Promise<Result> {
    await this.#check(node, true);
    this.#starts.delete(node);
    this.#crashed.delete(node);
    // Restarting a node that is still running starts nothing. Its log so far can be skipped even then, since none of
    // those lines ended the process.
    if (starts) this.#logOf(node).skip();
    const result = await call();
    if (starts) this.#starts.set(node, {});
    return result;
  }

  async #poll(): Promise<void> {
    const { signal } = this.#over;
    for (await pauseFor(POLL_MS, signal); !signal.aborted; await pauseFor(POLL_MS, signal))
      await Promise.all([...this.#starts.keys()].map((node) => this.#check(node, false)));
  }

  /** `isLast` is set if the runner is about to stop or start the node, so that this is the last chance to check it. */
  async #check(node: string, isLast: boolean): Promise<void> {
    const start = this.#starts.get(node);
    if (start === undefined) return;
    const { runs, exitCode } = (await fateOf(this.#environment, node)) ?? {};
    if (this.#starts.get(node) !== start || runs === undefined) return;
    if (runs) this.#crashed.delete(node);
    if (runs && start.leftAtMs !== undefined) return this.#note(node, start, 0);
    if (runs || this.#crashed.has(node)) return;
    if (exitCode === 0) {
      // A launcher exits with 0 and leaves a daemon, which may take long to answer.
      start.leftAtMs ??= performance.now();
      const isDaemon = await this.#answers(node);
      if (this.#starts.get(node) !== start) return;
      if (isDaemon) this.#starts.delete(node);
      if (isDaemon || !isLast) return;
    }
    this.#crashed.add(node);
    this.#note(node, start, exitCode);
  }

  #note(node: string, { leftAtMs = performance.now() }: Start, exitCode: number | undefined): void {
    this.#starts.set(node, {});
    const exit = { node, ...(exitCode === undefined ? {} : { exitCode }) };
    this.#report({
      ...exit,
      description: describeExit(exit),
      agoMs: performance.now() - leftAtMs,
      log: this.#logOf(node).take(),
    });
  }

  #logOf(node: string): LogTail {
    const log = this.#logs.get(node) ?? new LogTail(this.#environment.logFile(node));
    this.#logs.set(node, log);
    return log;
  }

  async #answers(node: string): Promise<boolean> {
    const address = this.#environment.nodes.find(({ id }) => id === node);
    if (address === undefined) return false;
    return await withDeadline(RESPONSE_TIMEOUT_MS, undefined, (signal) =>
      askStatus(this.#environment, address, signal),
    ).then(
      () => true,
      () => false,
    );
  }
}
