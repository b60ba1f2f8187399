import type { Clock, RaftNode, StateMachine } from '@seaworthy/core';

import type { MachineKind } from '../machine/format.ts';
import { chunksOf } from '../machine/snapshot.ts';
import { pause } from '../util/pause.ts';

const CHECK_MS = 5;

/** What a start leaves behind whose state machine failed during the replay. */
export interface FailedReplay {
  readonly error: Error;
  readonly kind: MachineKind;
  /** The snapshot of the state before the first command; null if the member has a later one on its disk. */
  readonly initialState: Uint8Array | null;
}

/**
 * Applies the log only after `startReplica` has resolved. A state machine may use what its program sets up after that call,
 * and so have thrown in the first replay. That may have left half a command in the state, so a snapshot is restored first.
 */
export class PostponedReplay<Result> implements StateMachine<Result> {
  readonly #machine: StateMachine<Result>;
  /** Null once the machine holds nothing of the first replay. */
  #initialState: Uint8Array | null;
  #resume: (work: Promise<void>) => void = () => undefined;
  #resumed: Promise<void> | null = new Promise((resolve) => (this.#resume = resolve));
  #resetting: Promise<void> = Promise.resolve();

  constructor(machine: StateMachine<Result>, { initialState }: FailedReplay) {
    this.#machine = machine;
    this.#initialState = initialState;
    // The node learns of a failure at its gate, once it has something to apply.
    this.#resumed?.catch(() => undefined);
  }

  /** For the node's `applyGate`. Null once commands may be applied. */
  get resumed(): Promise<void> | null {
    return this.#resumed;
  }

  apply(...entries: Parameters<StateMachine<Result>['apply']>): readonly Result[] {
    return this.#machine.apply(...entries);
  }

  snapshot(): ReturnType<StateMachine<Result>['snapshot']> {
    return this.#machine.snapshot();
  }

  /** A snapshot from the disk or from the leader replaces the whole state too. */
  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    this.#initialState = null;
    await this.#resetting;
    await this.#machine.restore(chunks);
  }

  /** Call before the node starts. `restore()` may need the rest of the program too, and hide that, so {@link resume} repeats it. */
  async tryReset(): Promise<void> {
    if (this.#initialState === null) return;
    await this.#machine.restore(chunksOf(this.#initialState)).catch(() => undefined);
  }

  /** Lets commands be applied. */
  resume(): void {
    this.#resetting = this.#reset();
    this.#resume(this.#resetting.then(() => void (this.#resumed = null)));
  }

  async #reset(): Promise<void> {
    if (this.#initialState === null) return;
    await this.#machine.restore(chunksOf(this.#initialState));
    this.#initialState = null;
  }
}

/**
 * Resolves once a leader tells `node` what is committed, since a program must expect commands from then on; or after
 * `limitMs`, so that a member without a majority regains its state too; or once it `hasEnded`.
 */
export async function untilLed(
  node: Pick<RaftNode<unknown>, 'status'>,
  clock: Clock,
  limitMs: number,
  hasEnded: () => boolean,
): Promise<void> {
  const endsAt = clock.monotonicNow() + limitMs;
  await pause(clock, CHECK_MS);
  const before = node.status().commit;
  const isLed = ({ role, leader, commit, last } = node.status()): boolean =>
    role === 'leader' ? commit > before || commit === last : leader !== null;
  while (!isLed() && !hasEnded() && clock.monotonicNow() < endsAt) await pause(clock, CHECK_MS);
}
