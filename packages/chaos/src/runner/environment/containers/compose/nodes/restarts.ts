// Nodes that are restarted together start in the order of `depends_on`, as under `docker compose up`. Faults and
// scripted tests simply call `restart` for each node, so this file enforces the order: the restart of a node waits for
// the restarts of its dependencies.
import { awaitWithin } from '../../../../../util/deadline.ts';
import { poll } from '../../../../../util/retry.ts';
import type { Outages } from '../../../process/exits/outages.ts';
import type { Condition } from '../model/node-dependencies.ts';

/** A restart waits at most this long for its dependencies, so that it can finish within the 60 s allowed for a call. */
const DEPENDENCIES_MS = 40_000;
/** A node that is not up after this long has a problem of its own. */
const UP_MS = 60_000;
const POLL_MS = 250;

export interface RestartedNode {
  readonly id: string;
  readonly runs: boolean;
  restart(): Promise<void>;
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Whether it listens and is healthy, or else has exited for good. */
  hasFinishedStarting(signal: AbortSignal): Promise<boolean>;
}

/** A node that is starting again. Neither promise rejects. */
interface Recovery extends Readonly<Record<Condition, Promise<unknown>>> {
  readonly cancel: AbortController;
}

/** Restarts nodes after their dependencies, and keeps the record of their {@link Outages}. */
export class Restarts {
  readonly #outages: Outages;
  readonly #dependenciesOf: (node: string) => ReadonlyMap<string, Condition>;
  readonly #recoveries = new Map<string, Recovery>();
  readonly #paused = new Set<string>();
  /** The nodes that a fault has killed or stopped, or is about to kill or stop. */
  readonly #down = new Set<string>();

  constructor(outages: Outages, dependenciesOf: (node: string) => ReadonlyMap<string, Condition>) {
    this.#outages = outages;
    this.#dependenciesOf = dependenciesOf;
  }

  /** To be called before a fault kills or stops a node. No restart waits for such a node. */
  takeDown(node: string): void {
    this.#paused.delete(node);
    this.#down.add(node);
    this.#hold(node);
  }

  /**
   * Resolves when the node's process is running. Also resolves if a later fault takes the node down before it has
   * started.
   */
  async restart(node: RestartedNode): Promise<void> {
    if (!this.#down.delete(node.id) && node.runs) return await node.restart();
    await this.#recover(node, async (signal) => {
      await awaitWithin(this.#awaitDependencies(node.id), {
        timeoutMs: DEPENDENCIES_MS,
        signal,
        onExpiry: () => undefined,
      });
      if (!signal.aborted) await node.restart();
    });
  }

  async pause(node: RestartedNode): Promise<void> {
    if (node.runs) {
      this.#hold(node.id);
      this.#paused.add(node.id);
    }
    await node.pause();
  }

  async resume(node: RestartedNode): Promise<void> {
    await (this.#paused.delete(node.id) ? this.#recover(node, () => node.resume()) : node.resume());
  }

  /** Ends all waits. Nodes that still wait are not started. */
  close(): void {
    for (const { cancel } of this.#recoveries.values()) cancel.abort();
  }

  #hold(node: string): void {
    this.#recoveries.get(node)?.cancel.abort();
    this.#recoveries.delete(node);
    this.#outages.begin(node);
  }

  async #awaitDependencies(node: string): Promise<void> {
    // Yield first, so that all restarts requested together are registered before the dependencies are looked up.
    await Promise.resolve();
    const waits = [...this.#dependenciesOf(node)].flatMap(
      ([other, condition]) => this.#recoveries.get(other)?.[condition] ?? [],
    );
    await Promise.all(waits);
  }

  async #recover(node: RestartedNode, start: (signal: AbortSignal) => Promise<void>): Promise<void> {
    const earlier = this.#recoveries.get(node.id);
    const cancel = new AbortController();
    const { signal } = cancel;
    // A repeated restart must not cancel the first, but a later fault must cancel both.
    signal.addEventListener('abort', () => earlier?.cancel.abort());
    this.#outages.begin(node.id);
    const starting = start(signal);
    const started = starting.catch(() => undefined);
    const healthy = started.then(() => this.#awaitUp(node, signal));
    const recovery = { cancel, started, healthy };
    this.#recoveries.set(node.id, recovery);
    void healthy.then(() => this.#recoveries.get(node.id) === recovery && this.#recoveries.delete(node.id));
    await starting;
  }

  async #awaitUp(node: RestartedNode, signal: AbortSignal): Promise<void> {
    const isCancelled = (): boolean => signal.aborted;
    if (isCancelled()) return;
    this.#outages.release(node.id);
    const check = (): Promise<boolean> => node.hasFinishedStarting(signal).catch(() => false);
    await poll(check, { timeoutMs: UP_MS, intervalMs: POLL_MS, signal });
    if (!isCancelled()) this.#outages.end(node.id);
  }
}
