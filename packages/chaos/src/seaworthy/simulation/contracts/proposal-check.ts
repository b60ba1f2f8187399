import type { Reply } from '@seaworthy/client/wire';
import type { Effect, Input, LogPosition, ProposalOutcome } from '@seaworthy/core';

import { describePosition } from './log-store-check.ts';
import { assertContract } from './properties.ts';
import type { ReferenceStore } from './reference-store.ts';
import { describeReply } from './replies.ts';

interface Proposal {
  readonly proposer: string;
  /** The position at which a leader appended the proposal. */
  position: LogPosition | null;
  /** The error that told the proposer that the proposal had no effect, if any. */
  refusal: string | null;
}

/**
 * Tracks each proposal from its node into a leader's log, and compares the reported outcome with the entry that was
 * committed at that position. The history would not reveal a wrong refusal, because a client with a session retries and
 * then gets the right answer.
 */
export class ProposalCheck {
  readonly #reference: Pick<ReferenceStore, 'at'>;
  readonly #byCommand = new WeakMap<Uint8Array, Proposal>();
  /** Forwarded proposals, keyed by the sender, incarnation and id of the request that carries them to the leader. */
  readonly #forwarded = new Map<string, readonly (Proposal | undefined)[]>();
  readonly #byPosition = new Map<string, Proposal>();

  constructor(reference: Pick<ReferenceStore, 'at'>) {
    this.#reference = reference;
  }

  /**
   * Called when `proposer` passes `command` to its Raft node. `command` must be the same buffer, not a copy. Returns
   * the function to call with the outcome.
   */
  proposed(proposer: string, command: Uint8Array): (outcome: ProposalOutcome<readonly Reply[]>) => void {
    const proposal: Proposal = { proposer, position: null, refusal: null };
    this.#byCommand.set(command, proposal);
    return (outcome) => {
      if (outcome.ok) return this.#assertOwnResult(proposal, outcome.index, outcome.result);
      if (outcome.error.code !== 'outcome_unknown') proposal.refusal = outcome.error.message;
      this.#assertNoEffect(proposal);
    };
  }

  /** Looks at a step of node `id`. */
  look(id: string, input: Input, effects: readonly Effect[]): void {
    if (input.type === 'propose') {
      const proposals = input.commands.map((command) => this.#byCommand.get(command));
      for (const effect of effects)
        if (effect.type === 'send' && effect.message.type === 'propose-request')
          this.#forwarded.set(`${id} ${effect.message.incarnation} ${effect.message.id}`, proposals);
      this.#noteAppended(proposals, effects);
    } else if (input.type === 'receive' && input.message.type === 'propose-request') {
      const request = `${input.from} ${input.message.incarnation} ${input.message.id}`;
      this.#noteAppended(this.#forwarded.get(request) ?? [], effects);
    }
  }

  /** Called when the reference store has applied the entry at `position`. */
  committed(position: LogPosition): void {
    const proposal = this.#byPosition.get(describePosition(position));
    if (proposal !== undefined) this.#assertNoEffect(proposal);
  }

  #noteAppended(proposals: readonly (Proposal | undefined)[], effects: readonly Effect[]): void {
    const entries = effects.flatMap((effect) => (effect.type === 'persist' ? effect.entries : []));
    for (const [offset, { index, term }] of entries.entries()) {
      const proposal = proposals[offset];
      if (proposal === undefined) continue;
      assertContract(
        proposal.position === null,
        'proposal-outcome',
        () => `${describe(proposal)} is appended again at ${term}/${index}`,
      );
      proposal.position = { index, term };
      this.#byPosition.set(describePosition(proposal.position), proposal);
    }
  }

  #isCommitted({ position }: Proposal): boolean {
    return position !== null && this.#reference.at(position.index)?.term === position.term;
  }

  #assertNoEffect(proposal: Proposal): void {
    assertContract(
      proposal.refusal === null || !this.#isCommitted(proposal),
      'proposal-outcome',
      () => `${describe(proposal)} is committed, though it was refused: ${proposal.refusal ?? ''}`,
    );
  }

  #assertOwnResult(proposal: Proposal, index: number, result: readonly Reply[]): void {
    assertContract(
      proposal.position?.index === index && this.#isCommitted(proposal),
      'proposal-outcome',
      () => `${describe(proposal)} is reported as applied at ${index}, where it was not committed`,
    );
    const [replies, expected] = [result.map(describeReply).join(', '), this.#reference.at(index)?.replies];
    assertContract(
      replies === expected,
      'proposal-outcome',
      () => `${describe(proposal)} is answered with ${replies}, and the whole log gives ${expected ?? ''}`,
    );
  }
}

function describe({ proposer, position }: Proposal): string {
  return `a proposal of ${proposer}${position === null ? '' : ` at ${describePosition(position)}`}`;
}
