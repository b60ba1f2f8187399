import type { Reply } from '@seaworthy/client/wire';
import type { Effect, Input, LogPosition, ProposalOutcome } from '@seaworthy/core';

import { describePosition } from './log-store-check.ts';
import { assertContract } from './properties.ts';
import type { ReferenceStore } from './reference-store.ts';
import { describeReply } from './replies.ts';

interface Proposal {
  readonly proposer: string;
  /** Where a leader appended it. */
  position: LogPosition | null;
  /** The error by which its proposer was told that it had no effect. */
  refusal: string | null;
}

/**
 * Follows each proposal from its node into a leader's log, and compares its outcome with what was committed there. A client
 * with a session retries after a wrong refusal and gets the right answer, so its history shows nothing.
 */
export class ProposalCheck {
  readonly #reference: Pick<ReferenceStore, 'at'>;
  readonly #byCommand = new WeakMap<Uint8Array, Proposal>();
  /** By the sender, incarnation and id of the request that carries them to the leader. */
  readonly #forwarded = new Map<string, readonly (Proposal | undefined)[]>();
  readonly #byPosition = new Map<string, Proposal>();

  constructor(reference: Pick<ReferenceStore, 'at'>) {
    this.#reference = reference;
  }

  /** `proposer` hands these very bytes to its Raft node. Returns the function to call with the outcome. */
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

  /** The reference has applied the entry at `position`. */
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
