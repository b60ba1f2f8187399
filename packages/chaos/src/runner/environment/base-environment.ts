// What the local, docker, compose and SSH environments have in common. A subclass says how its nodes
// start and stop, and which network joins them. This class cleans up after a failed start, stops only
// once, looks nodes up, and passes cuts on to the network.
import { ChaosError } from '../../errors.ts';
import { keepAlive } from '../../util/keep-alive.ts';
import type { LinkRules } from './controls/network/link-rules.ts';
import type { Link, LinkTraffic, NodeExit } from './environment.ts';
import { knownNode } from './known-node.ts';
import { ExitReporter } from './process/exits/exit-reporter.ts';

interface CuttableNetwork {
  readonly rules?: LinkRules;
  cut(links: readonly Link[]): Promise<void>;
  witness(): Promise<ReadonlyMap<string, LinkTraffic>>;
}

export abstract class BaseEnvironment<Node> {
  protected abstract readonly network: CuttableNetwork;
  protected readonly exits: ExitReporter = new ExitReporter();
  readonly #stopped = new AbortController();
  #stopping: Promise<void> | undefined;
  #allowExit: (() => void) | undefined;

  /** Leaves nothing behind if it fails. */
  async start(): Promise<void> {
    if (!this.stopped.aborted) this.#allowExit ??= keepAlive();
    try {
      await this.startNodes();
    } catch (error) {
      // The first failure is the one to report.
      await this.stop().catch(() => undefined);
      throw error;
    }
  }

  /**
   * Every call waits until the stop is complete, but only the first call reports a failure. A second call in a
   * `finally` block therefore cannot hide another error.
   */
  async stop(): Promise<void> {
    this.#stopped.abort(new ChaosError('environment_failed', 'the environment was stopped'));
    if (this.#stopping === undefined) await (this.#stopping = this.stopNodes().finally(() => this.unref()));
    else await this.#stopping.catch(() => undefined);
  }

  unref(): void {
    this.#allowExit?.();
  }

  watchExits(listener: (exit: NodeExit) => void): void {
    this.exits.watch(listener);
  }

  get linkRules(): LinkRules | undefined {
    return this.network.rules;
  }

  async cut(links: readonly Link[]): Promise<void> {
    await this.network.cut(links);
  }

  async witness(): Promise<ReadonlyMap<string, LinkTraffic>> {
    return await this.network.witness();
  }

  /** Aborted as soon as `stop` is called. */
  protected get stopped(): AbortSignal {
    return this.#stopped.signal;
  }

  /** Throws a `RangeError` for a name that is not in the cluster. */
  protected node(id: string): Node {
    return knownNode(id, this.findNode(id));
  }

  protected abstract findNode(id: string): Node | undefined;

  protected abstract startNodes(): Promise<void>;

  /** Also runs after a start that failed or is still under way. */
  protected abstract stopNodes(): Promise<void>;
}
