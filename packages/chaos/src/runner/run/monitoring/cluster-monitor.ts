import { setMaxListeners } from 'node:events';

import { ChaosError } from '../../../errors.ts';
import { withDeadline } from '../../../util/deadline.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { poll } from '../../../util/retry.ts';
import { formatDuration } from '../../../util/temporal.ts';
import { guessesLeader, hasStatus } from '../../environment/ask-status.ts';
import type { Environment, NodeAddress } from '../../environment/environment.ts';
import { RolePoller, type Leader } from '../../environment/role-poller.ts';
import type { Recorder } from '../../history/recorder.ts';
import { addClockSample } from '../../verdict/clock-samples.ts';
import type { ClockSample } from '../../verdict/results.ts';

export interface ClusterMonitorOptions {
  readonly environment: Pick<Environment, 'system' | 'nodes' | 'readClock' | 'listens' | 'relay'>;
  readonly recorder: Recorder;
  /** The invocation time of the latest write that this node has accepted. */
  readonly writtenAt?: (node: string) => number;
  /** Between two status polls of a node. Default 200. */
  readonly intervalMs?: number;
  /** Between two readings of a node's clocks. Default 1000. */
  readonly clockIntervalMs?: number;
}

const LEADER_CHECK_MS = 20;
const CLOCK_TIMEOUT_MS = 1000;

/** Keeps the nodes polled throughout a run, notes each new leader in the history, and samples the clocks. */
export class ClusterMonitor {
  readonly clocks: ClockSample[] = [];
  readonly #options: ClusterMonitorOptions;
  readonly #poller: RolePoller;
  readonly #end = new AbortController();
  #leader: Leader | undefined;
  #leaderSince = Infinity;
  /** For each node, the outdated term in which it was last seen to accept a write. */
  readonly #staleTerms = new Map<string, number>();
  #loops: Promise<unknown> = Promise.resolve();

  constructor(options: ClusterMonitorOptions) {
    this.#options = options;
    this.#poller = RolePoller.of(options.environment);
    this.#poller.onAnswer = () => this.#announce();
    // The polling loops of all nodes listen to this signal.
    setMaxListeners(0, this.#end.signal);
  }

  get leader(): Leader | undefined {
    return this.#poller.roles().leader;
  }

  get standbys(): string[] {
    return [...this.#poller.standbys].sort();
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

  /**
   * Waits until some node leads. Rejects with `no_leader` after `timeoutMs`, or with the abort reason if `signal` is
   * aborted.
   */
  async waitForLeader(timeoutMs: number, signal: AbortSignal): Promise<Leader> {
    // Stopping the monitor ends the wait.
    await poll(() => this.leader ?? this.#end.signal.aborted, {
      timeoutMs,
      intervalMs: LEADER_CHECK_MS,
      signal,
    });
    signal.throwIfAborted();
    if (this.leader !== undefined) return this.leader;
    const reasons = [`no leader was elected within ${formatDuration(timeoutMs)}`, ...this.#poller.describe()];
    throw new ChaosError('no_leader', reasons.join('; '));
  }

  /** Polls a node for as long as it is part of the environment. */
  async #watch(node: NodeAddress): Promise<void> {
    const { environment, intervalMs = 200, clockIntervalMs = 1000 } = this.#options;
    const isThere = (): boolean => environment.nodes.some(({ id }) => id === node.id);
    // Poll less often if the node has no `status` and the leader is not guessed, because its role then never changes.
    const statusMs =
      hasStatus(environment.system, node) || guessesLeader(environment) ? intervalMs : 10 * intervalMs;
    await Promise.all([
      this.#repeat(statusMs, () => this.#poll(node), isThere),
      this.#repeat(clockIntervalMs, () => this.#readClock(node), isThere),
    ]);
  }

  /**
   * Polls one node, and also detects stale leaders. A leader that is cut off may keep its role for a while, but it must
   * not accept a write that was invoked after a later term began.
   */
  async #poll(address: NodeAddress): Promise<void> {
    const { recorder, writtenAt } = this.#options;
    const at = writtenAt?.(address.id) ?? -1;
    const newer = at > this.#leaderSince ? this.#leader : undefined;
    const { leader } = await this.#poller.poll([address], this.#end.signal);
    if (leader === undefined || newer === undefined || this.#end.signal.aborted) return;
    const { node, term } = leader;
    if (term >= newer.term || this.#staleTerms.get(node) === term) return;
    this.#staleTerms.set(node, term);
    const description = `${node} took a write as the leader of term ${term}, after ${newer.node} had become the leader of term ${newer.term}`;
    recorder.note({ kind: 'stale-leader', node, term, at, description });
  }

  async #repeat(intervalMs: number, act: () => Promise<unknown>, continues = () => true): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted && continues()) {
      await act();
      await pauseFor(intervalMs, signal);
    }
  }

  #announce(): void {
    const { leader } = this;
    if (leader === undefined || this.#end.signal.aborted) return;
    const known = this.#leader;
    if (known !== undefined && leader.term < known.term) return;
    // In a system without terms, a node with an older claim to leadership does not become the leader again just because
    // the latest claimant is silent.
    const claims = [...this.#poller.claimants];
    if (known?.term === leader.term && claims.indexOf(leader.node) <= claims.indexOf(known.node)) return;
    this.#leader = leader;
    const { environment, recorder } = this.#options;
    this.#leaderSince = recorder.now();
    const facts = guessesLeader(environment)
      ? {
          description: `${leader.node} is probably the leader, judging by its messages`,
          isGuess: true,
          at: environment.relay?.leadsSince?.(leader.node) ?? recorder.now(),
        }
      : { description: `${leader.node} is the leader in term ${leader.term}` };
    recorder.note({ kind: 'leader', ...leader, ...facts });
  }

  async #readClock({ id }: NodeAddress): Promise<void> {
    const { environment, recorder } = this.#options;
    try {
      const reading = await withDeadline(CLOCK_TIMEOUT_MS, this.#end.signal, () => environment.readClock(id));
      const { wallOffsetMs, monotonicOffsetMs } = reading;
      addClockSample(this.clocks, { node: id, time: recorder.now(), wallOffsetMs, monotonicOffsetMs });
    } catch {
      // The clock of a node that is down cannot be read.
    }
  }
}
