// What the built-in environments have in common. A subclass says how its nodes start and stop, which network joins
// them, and how their clocks are set. This class cleans up after a failed start, stops only once, and passes each fault
// on to a node, to the network or to the clocks.
import { stat } from 'node:fs/promises';

import { ChaosError } from '../../errors.ts';
import { keepAlive } from '../../util/keep-alive.ts';
import { HOST_CLOCK } from './controls/clock/clock-control.ts';
import type { NodeClocks } from './controls/clock/node-clocks.ts';
import type { LinkRules } from './controls/network/link-rules.ts';
import type { EnvironmentNode } from './environment-node.ts';
import type {
  Capability,
  ClockReading,
  ClockSetting,
  FaultClass,
  Link,
  LinkTraffic,
  NodeExit,
  ProcessCount,
  Shutdown,
} from './environment.ts';
import { knownNode } from './known-node.ts';
import { SdkOutput, type SdkListener } from './logs/sdk-output.ts';
import { ExitReporter } from './process/exits/exit-reporter.ts';

interface CuttableNetwork {
  /** Whether links can be cut. Missing if they always can. */
  readonly capability?: Capability;
  readonly rules?: LinkRules;
  cut(links: readonly Link[]): Promise<void>;
  witness(): Promise<ReadonlyMap<string, LinkTraffic>>;
}

const AVAILABLE: Capability = { available: true };

export abstract class BaseEnvironment<Node extends EnvironmentNode> {
  protected abstract readonly network: CuttableNetwork;
  protected abstract readonly clocks: NodeClocks;
  /** Whether the nodes can be paused. */
  protected readonly pauses: Capability = AVAILABLE;
  protected readonly exits: ExitReporter = new ExitReporter();
  protected readonly sdkOutput: SdkOutput = new SdkOutput();
  readonly #stopped = new AbortController();
  readonly #logStarts = new Map<string, number>();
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
    if (this.#stopping === undefined) await (this.#stopping = this.#stop());
    else await this.#stopping.catch(() => undefined);
  }

  async #stop(): Promise<void> {
    try {
      await this.stopNodes();
    } finally {
      await this.sdkOutput.close().finally(() => this.unref());
    }
  }

  unref(): void {
    this.#allowExit?.();
  }

  watchExits(listener: (exit: NodeExit) => void): void {
    this.exits.watch(listener);
  }

  watchSdkOutput(listener: SdkListener): void {
    this.sdkOutput.listener = listener;
  }

  capability(fault: FaultClass, node?: string): Capability {
    switch (fault) {
      case 'partition':
      case 'one-way-partition':
        return this.network.capability ?? AVAILABLE;
      case 'clock-wall':
      case 'clock-monotonic':
        return this.clocks.capability(fault, node);
      case 'pause':
        return this.pauses;
      case 'kill':
        return AVAILABLE;
    }
  }

  async kill(id: string): Promise<void> {
    await this.withNode(id, (node) => node.kill());
  }

  async shutDown(id: string, signal?: AbortSignal): Promise<Shutdown> {
    return await this.withNode(id, (node) => node.shutDown(signal));
  }

  async restart(id: string): Promise<void> {
    await this.withNode(id, (node) => node.restart());
  }

  async pause(id: string): Promise<void> {
    await this.withNode(id, (node) => node.pause());
  }

  async resume(id: string): Promise<void> {
    await this.withNode(id, (node) => node.resume());
  }

  async processes(id: string): Promise<ProcessCount | undefined> {
    return await this.withNode(id, (node) => node.processes());
  }

  async listens(id: string): Promise<boolean> {
    return await this.node(id).listens();
  }

  logFile(id: string): string {
    return this.node(id).logFile;
  }

  logStart(id: string): number {
    return this.#logStarts.get(id) ?? 0;
  }

  /** Gives up a start that has not worked with the node's clock, and starts the node again. */
  protected async relaunch(id: string): Promise<void> {
    await this.kill(id);
    this.#logStarts.set(id, (await stat(this.logFile(id))).size);
    await this.restart(id);
  }

  async setClock(id: string, setting: ClockSetting): Promise<void> {
    await this.clocks.set(id, setting);
  }

  async resetClock(id: string): Promise<void> {
    await this.clocks.set(id, HOST_CLOCK);
  }

  async readClock(id: string): Promise<ClockReading> {
    return await this.clocks.read(id);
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

  /** Every call that acts on a node's processes passes through here, so that a subclass can make the calls take turns. */
  protected withNode<Result>(id: string, act: (node: Node) => Promise<Result>): Promise<Result> {
    return act(this.node(id));
  }

  protected abstract findNode(id: string): Node | undefined;

  protected abstract startNodes(): Promise<void>;

  /** Also runs after a start that failed or is still under way. */
  protected abstract stopNodes(): Promise<void>;
}
