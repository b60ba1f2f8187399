import type { RaftError } from '../errors.ts';
import type { Clock } from '../ports/clock.ts';
import { CommandPool } from './command-pool.ts';
import type { Listeners } from './listeners.ts';
import type { SettleProposal } from './pending-proposals.ts';
import type { SettleRead } from './pending-reads.ts';
import { whyNoCommand } from './refusals.ts';
import { Turn, type Gathered } from './turn.ts';
import type { NodeOptions } from './types.ts';

const DEFAULT_MAX_COMMAND_BYTES = 8 * 1024 * 1024;

type Outcome = { readonly ok: true } | { readonly ok: false; readonly error: RaftError };

/** The outcome that a callback gets when all went well. */
export type Success<Settle extends (outcome: never) => void> = Extract<
  Parameters<Settle>[0],
  { readonly ok: true }
>;

/**
 * Validates the calls of `propose` and `read`, and collects them into batches. A call without a callback returns a
 * promise.
 */
export class Intake<Result> {
  readonly #clock: Clock;
  readonly #maxCommandBytes: number;
  readonly #listeners: Listeners;
  readonly #turn: Turn<Result>;
  readonly #pool = new CommandPool();

  constructor(
    { clock, maxCommandBytes }: Pick<NodeOptions<Result>, 'clock' | 'maxCommandBytes'>,
    listeners: Listeners,
    onGathered: (gathered: Gathered<Result>) => void,
  ) {
    this.#clock = clock;
    this.#maxCommandBytes = maxCommandBytes ?? DEFAULT_MAX_COMMAND_BYTES;
    this.#listeners = listeners;
    this.#turn = new Turn(clock, onGathered);
  }

  propose(
    command: Uint8Array,
    settle?: SettleProposal<Result> | null,
    finish?: (() => void) | null,
  ): unknown {
    if (settle === undefined || settle === null)
      return promised((done) => this.propose(command, done, finish));
    const guarded = this.#listeners.guard(settle);
    const wrong = whyNoCommand(command, this.#maxCommandBytes);
    if (wrong !== null) this.#clock.defer(() => guarded({ ok: false, error: wrong }));
    else if (finish === undefined || finish === null) this.#turn.propose(this.#pool.copy(command), guarded);
    else this.#turn.propose(command, guarded, finish);
    return undefined;
  }

  read(settle?: SettleRead | null): unknown {
    if (settle === undefined || settle === null) return promised((done) => this.read(done));
    this.#turn.read(this.#listeners.guard(settle));
    return undefined;
  }
}

/** Turns a call with a callback into a promise that rejects on failure, so that a failure cannot be overlooked. */
function promised(call: (settle: (outcome: Outcome) => void) => void): Promise<Outcome> {
  return new Promise((resolve, reject) =>
    call((outcome) => (outcome.ok ? resolve(outcome) : reject(outcome.error))),
  );
}
