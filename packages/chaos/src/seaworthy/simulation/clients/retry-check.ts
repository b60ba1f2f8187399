import type { StoreCompletion } from '../../../runner/clients/client.ts';
import type { StoreWorld } from '../store-world.ts';

const CALM_MS = 2_000;
const POLL_MS = 50;

/**
 * Checks `retried-in-time`. A call of the client library may fail only if it is cancelled, if its session has expired,
 * or if a fault was active in the call's last two seconds. This needs its own check, because an unnecessary failure
 * violates no other property.
 */
export class RetryCheck {
  readonly #world: StoreWorld;
  readonly #timeoutMs: number;
  /** The last time at which a fault was active, or at which the nodes disagreed about the leader. */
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

  /** Called when a library client's call has ended. The call began at `beganMs`. */
  ended(client: number, beganMs: number, { type, error = '' }: StoreCompletion): void {
    // If an answer was lost and the session has since ended, the call must fail: only the session could have told
    // whether the write happened.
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
