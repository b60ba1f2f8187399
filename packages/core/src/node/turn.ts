import { RaftError } from '../errors.ts';
import type { Clock } from '../ports/clock.ts';
import type { SettleRead } from './pending-reads.ts';
import type { SettleProposal } from './pending-proposals.ts';
import { asError } from './values.ts';

/** The proposals and reads of one turn. They share one write, one message per peer and one round of heartbeats. */
export interface Gathered<Result> {
  readonly commands: readonly Uint8Array[];
  readonly proposals: readonly SettleProposal<Result>[];
  readonly reads: readonly SettleRead[];
}

/** Collects proposals and reads until the current task has finished. */
export class Turn<Result> {
  readonly #clock: Clock;
  readonly #onEnd: (gathered: Gathered<Result>) => void;
  #commands: Uint8Array[] = [];
  #proposals: SettleProposal<Result>[] = [];
  #reads: SettleRead[] = [];
  readonly #finishes: { readonly position: number; readonly finish: () => void }[] = [];
  #begun = false;

  constructor(clock: Clock, onEnd: (gathered: Gathered<Result>) => void) {
    this.#clock = clock;
    this.#onEnd = onEnd;
  }

  propose(command: Uint8Array, settle: SettleProposal<Result>, finish?: () => void): void {
    if (finish !== undefined) this.#finishes.push({ position: this.#commands.length, finish });
    this.#commands.push(command);
    this.#proposals.push(settle);
    this.#begin();
  }

  read(settle: SettleRead): void {
    this.#reads.push(settle);
    this.#begin();
  }

  #begin(): void {
    if (this.#begun) return;
    this.#begun = true;
    this.#clock.defer(() => {
      const refusals = this.#finish();
      const gathered = { commands: this.#commands, proposals: this.#proposals, reads: this.#reads };
      this.#begun = false;
      this.#commands = [];
      this.#proposals = [];
      this.#reads = [];
      this.#onEnd(gathered);
      for (const refuse of refusals) refuse();
    });
  }

  /**
   * Removes each command whose `finish` throws, as it may be half written. Returns the callbacks that notify their
   * proposers.
   */
  #finish(): (() => void)[] {
    const refusals: (() => void)[] = [];
    for (const { position, finish } of this.#finishes) {
      try {
        finish();
      } catch (cause) {
        const at = position - refusals.length;
        this.#commands.splice(at, 1);
        const [settle] = this.#proposals.splice(at, 1);
        const error = new RaftError('invalid_argument', `finish() threw: ${asError(cause).message}`, {
          cause,
        });
        refusals.push(() => settle?.({ ok: false, error }));
      }
    }
    this.#finishes.length = 0;
    return refusals;
  }
}
