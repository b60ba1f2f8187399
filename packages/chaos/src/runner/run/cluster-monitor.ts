import { setMaxListeners } from 'node:events';

import { addClockSample } from '../verdict/clock-samples.ts';
import type { ClockSample } from '../verdict/results.ts';
import { askStatus, hasStatus, SLOW_STATUS_MS } from '../environment/ask-status.ts';
import type { Environment, NodeAddress } from '../environment/environment.ts';
import { ChaosError, messageOf } from '../../errors.ts';
import type { Recorder } from '../history/recorder.ts';
import { withDeadline } from '../../util/deadline.ts';
import { pauseFor } from '../../util/pause-for.ts';
import { formatDuration } from '../../util/temporal.ts';

/** The role and term that a node reports. */
export interface RoleAndTerm {
  readonly role: string;
  readonly term: number;
}

export interface Leader {
  readonly node: string;
  readonly term: number;
}

export interface ClusterMonitorOptions {
  readonly environment: Pick<Environment, 'system' | 'nodes' | 'readClock' | 'listens'>;
  readonly recorder: Recorder;
  /** Between two status polls of a node. Default 200. */
  readonly intervalMs?: number;
  /** Between two readings of a node's clocks. Default 1000. */
  readonly clockIntervalMs?: number;
}

const STATUS_TIMEOUT_MS = 500;
const CLOCK_TIMEOUT_MS = 1000;

/** Polls the nodes throughout a run, to track the leader and the clock offsets. */
export class ClusterMonitor {
  readonly clocks: ClockSample[] = [];
  readonly #options: ClusterMonitorOptions;
  readonly #statuses = new Map<string, RoleAndTerm | undefined>();
  /** The nodes that led by their last answer, in the order in which they began to. */
  readonly #claimants = new Set<string>();
  /** Each node's last reported role, or the error of its last poll. */
  readonly #answers = new Map<string, string>();
  /** The nodes whose last poll was slow, and whose next one therefore gets more time. */
  readonly #slow = new Set<string>();
  readonly #end = new AbortController();
  readonly #waiting = new Set<(leader: Leader) => void>();
  #leader: Leader | undefined;
  #loops: Promise<unknown> = Promise.resolve();

  constructor(options: ClusterMonitorOptions) {
    this.#options = options;
    // The polling loops of all nodes listen to this signal.
    setMaxListeners(0, this.#end.signal);
  }

  /** The current leader: of the nodes that claim the role, the one with the highest term, and then the latest. */
  get leader(): Leader | undefined {
    return leaderOf(this.#claimants, this.#statuses);
  }

  start(): void {
    const { environment, intervalMs = 200 } = this.#options;
    const watched = new Map<string, Promise<void>>();
    const discovery = this.#repeat(intervalMs, async () => {
      for (const node of environment.nodes) {
        if (watched.has(node.id)) continue;
        const watch = this.#watch(node).then(() => void watched.delete(node.id));
        watched.set(node.id, watch);
      }
    });
    this.#loops = discovery.then(() => Promise.all(watched.values()));
  }

  async stop(): Promise<void> {
    this.#end.abort();
    await this.#loops;
  }

  /** Waits until some node leads. Rejects with `no_leader` after `timeoutMs`, and with the reason of `signal`. */
  async waitForLeader(timeoutMs: number, signal: AbortSignal): Promise<Leader> {
    const { leader } = this;
    if (leader !== undefined) return leader;
    const noLeader = (): ChaosError => {
      const answers = [...this.#answers].map(([node, answer]) => `; ${node}: ${answer}`).sort();
      return new ChaosError(
        'no_leader',
        `no leader was elected within ${formatDuration(timeoutMs)}${answers.join('')}`,
      );
    };
    return await withDeadline(timeoutMs, signal, (end) => {
      return new Promise<Leader>((resolve, reject) => {
        this.#waiting.add(resolve);
        const onEnd = (): void => {
          this.#waiting.delete(resolve);
          reject(signal.aborted ? (signal.reason as Error) : noLeader());
        };
        // Stopping the monitor ends the wait.
        this.#end.signal.addEventListener('abort', onEnd, { once: true });
        if (end.aborted) onEnd();
        else end.addEventListener('abort', onEnd, { once: true });
      });
    });
  }

  /** Polls a node for as long as it is part of the environment. */
  async #watch(node: NodeAddress): Promise<void> {
    const { environment, intervalMs = 200, clockIntervalMs = 1000 } = this.#options;
    const isThere = (): boolean => environment.nodes.some(({ id }) => id === node.id);
    // Without `status`, roles never change.
    const statusMs = hasStatus(environment.system, node) ? intervalMs : 10 * intervalMs;
    await Promise.all([
      this.#repeat(statusMs, () => this.#pollStatus(node), isThere),
      this.#repeat(clockIntervalMs, () => this.#readClock(node), isThere),
    ]);
    this.#statuses.delete(node.id);
  }

  async #repeat(intervalMs: number, act: () => Promise<void>, continues = () => true): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted && continues()) {
      await act();
      await pauseFor(intervalMs, signal);
    }
  }

  async #pollStatus(node: NodeAddress): Promise<void> {
    let status: RoleAndTerm | undefined;
    const begin = performance.now();
    try {
      const timeoutMs = this.#slow.has(node.id) ? SLOW_STATUS_MS : STATUS_TIMEOUT_MS;
      status = await withDeadline(timeoutMs, this.#end.signal, (signal) =>
        askStatus(this.#options.environment, node, signal),
      );
      this.#answers.set(node.id, `its role is ${JSON.stringify(status.role)}`);
    } catch (error) {
      // A node that is down, partitioned or paused does not answer; that is expected under faults.
      this.#answers.set(node.id, messageOf(error));
    }
    if (this.#end.signal.aborted) return;
    if (performance.now() - begin > STATUS_TIMEOUT_MS / 2) this.#slow.add(node.id);
    else this.#slow.delete(node.id);
    this.#statuses.set(node.id, status);
    if (status?.role === 'leader') this.#claimants.add(node.id);
    else if (status !== undefined) this.#claimants.delete(node.id);
    this.#announce();
  }

  #announce(): void {
    const { leader } = this;
    if (leader === undefined) return;
    for (const resolve of this.#waiting) resolve(leader);
    this.#waiting.clear();
    const known = this.#leader;
    if (known !== undefined && leader.term < known.term) return;
    // Without terms, an older claim is no failover just because the latest claimant is silent.
    const claims = [...this.#claimants];
    if (known?.term === leader.term && claims.indexOf(leader.node) <= claims.indexOf(known.node)) return;
    this.#leader = leader;
    const description = `${leader.node} is the leader in term ${leader.term}`;
    this.#options.recorder.note({ kind: 'leader', ...leader, description });
  }

  async #readClock({ id }: NodeAddress): Promise<void> {
    const { environment, recorder } = this.#options;
    try {
      const reading = await withDeadline(CLOCK_TIMEOUT_MS, this.#end.signal, (signal) =>
        Promise.race([environment.readClock(id), aborted(signal)]),
      );
      const { wallOffsetMs, monotonicOffsetMs } = reading;
      addClockSample(this.clocks, { node: id, time: recorder.now(), wallOffsetMs, monotonicOffsetMs });
    } catch {
      // The clock of a node that is down cannot be read.
    }
  }
}

/** Rejects once the signal is aborted. */
function aborted(signal: AbortSignal): Promise<never> {
  return new Promise((_, reject) => {
    signal.addEventListener('abort', () => reject(signal.reason as Error), { once: true });
  });
}

function leaderOf(
  claimants: Iterable<string>,
  statuses: ReadonlyMap<string, RoleAndTerm | undefined>,
): Leader | undefined {
  let leader: Leader | undefined;
  for (const node of claimants) {
    const status = statuses.get(node);
    if (status?.role !== 'leader') continue;
    if (leader === undefined || status.term >= leader.term) leader = { node, term: status.term };
  }
  return leader;
}
