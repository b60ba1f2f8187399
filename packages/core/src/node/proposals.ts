import { RaftError } from '../errors.ts';
import type { Effect } from '../raft/effect.ts';
import type { Input } from '../raft/input.ts';
import type { Entry, LogIndex, LogPosition } from '../raft/types.ts';
import { ForwardedProposals } from './forwarded-proposals.ts';
import { PendingProposals, type SettleProposal } from './pending-proposals.ts';
import { refusal, stopped } from './refusals.ts';

/** The parts of a node that {@link Proposals} uses. */
export interface ProposalHost {
  step(input: Input): readonly Effect[];
  isHalted(): boolean;
  /** Whether the backlog of entries to apply is too large to accept more. */
  isOverloaded(): boolean;
  applied(): LogIndex;
}

/** The proposals of one node's clients, which are either appended to its log or forwarded to the leader. */
export class Proposals<Result> {
  readonly #host: ProposalHost;
  readonly #patienceTicks: number;
  readonly #own = new PendingProposals<Result>();
  readonly #forwarded = new ForwardedProposals<Result>();
  #leaderlessTicks = 0;

  /** A forwarded proposal fails after `patienceTicks` without any leader. */
  constructor(host: ProposalHost, patienceTicks: number) {
    this.#host = host;
    this.#patienceTicks = patienceTicks;
  }

  take(commands: readonly Uint8Array[], settles: readonly SettleProposal<Result>[]): void {
    const refuse = (error: RaftError): void => {
      for (const settle of settles) settle({ ok: false, error });
    };
    if (this.#host.isHalted()) return refuse(stopped());
    const overloaded = this.#host.isOverloaded();
    const answer = this.#host
      .step({ type: 'propose', commands, overloaded })
      .find(({ type }) => type === 'proposed' || type === 'refused' || type === 'forwarded');
    if (answer?.type === 'proposed') this.#own.add(answer.first, settles);
    else if (answer?.type === 'forwarded') this.#forwarded.asked(answer.id, settles);
    else if (answer?.type === 'refused') refuse(refusal(answer.reason, answer.leader));
    else refuse(new RaftError('outcome_unknown', 'this node failed while it handled the command'));
  }

  forwardEnded({ id, outcome }: Effect & { readonly type: 'forward-ended' }): void {
    switch (outcome.type) {
      case 'appended':
        this.#forwarded.appended(id, outcome.first, outcome.term, this.#host.applied());
        return;
      case 'refused':
        this.#forwarded.refused(id, refusal('busy', null));
        return;
      case 'unknown':
        this.#forwarded.unknown(id);
        return;
    }
  }

  applied(entry: Entry, result: Result): void {
    this.#own.applied(entry, result);
    this.#forwarded.applied(entry, result);
  }

  /** Records that everything up to `last` has been applied, either entry by entry or through a snapshot. */
  passed(last: LogPosition, bySnapshot: boolean): void {
    this.#forwarded.passed(last, bySnapshot);
  }

  tick(hasLeader: boolean): void {
    this.#leaderlessTicks = hasLeader ? 0 : this.#leaderlessTicks + 1;
    if (this.#leaderlessTicks === this.#patienceTicks)
      this.#forwarded.abandon('the leader disappeared after the command was forwarded');
  }

  leadershipLost(): void {
    this.#own.abandon('leadership was lost before the command was committed');
  }

  /** Fails all waiting proposals. */
  abandon(reason: string): void {
    this.#own.abandon(reason);
    this.#forwarded.abandon(reason);
  }
}
