import type { StoreCompletion } from '../../../runner/clients/client.ts';
import type { StoreWorld } from '../store-world.ts';

const CALM_MS = 2_000;
const POLL_MS = 50;

/**
 * Checks `retried-in-time`: a call of the client library fails only if it is cancelled, its session has expired, or a fault
 * was in force in its last two seconds. A call that fails without need breaks no other property.
 */
export class RetryCheck {
  readonly #world: StoreWorld;
  readonly #timeoutMs: number;
  /** When a fault was last seen in force, or the nodes did not agree on their leader. */
  #disturbedAtMs = 0;

  constructor(world: StoreWorld, timeoutMs: number) {
    this.#world = world;
    this.#timeoutMs = timeoutMs;
    const poll = (): void => {
      if (!this.#isCalm()) this.#disturbedAtMs = world.scheduler.nowMs;
      world.scheduler.schedule(POLL_MS, poll);
    };
    poll();
  }

  /** A call of a library client that began at `beganMs` has ended. */
  ended(client: number, beganMs: number, { type, error = '' }: StoreCompletion): void {
    // After a lost answer, only the session could have told whether the write happened.
    if (type === 'ok' || /^aborted|a later attempt was refused \(.*session/.test(error)) return;
    const { nowMs } = this.#world.scheduler;
    const hadTimeLeft = nowMs - beganMs < this.#timeoutMs / 2;
    if (!hadTimeLeft && nowMs - this.#disturbedAtMs < CALM_MS) return;
    const when = hadTimeLeft ? 'long before its deadline' : `after ${CALM_MS} ms without a fault`;
    this.#world.violate('retried-in-time', `a call of client ${client} failed ${when}: ${error}`);
  }

  #isCalm(): boolean {
    const { nodes, cuts, leader, losesAnswers } = this.#world;
    if (cuts.size > 0 || losesAnswers || leader === undefined) return false;
    return nodes.every(
      ({ state, isPaused, diskFactor, disk, process, configuration }) =>
        state === 'up' &&
        !isPaused &&
        diskFactor === 1 &&
        disk.capacityBytes === Infinity &&
        (process?.service.leader === leader.id || configuration?.configuration.voters.length === 0),
    );
  }
}
