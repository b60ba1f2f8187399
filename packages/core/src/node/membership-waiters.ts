import { RaftError } from '../errors.ts';
import { isJoint, sameMembership } from '../raft/configuration.ts';
import type { RaftView } from '../raft/raft.ts';
import type { Configuration, Membership } from '../raft/types.ts';

interface Waiter {
  readonly membership: Membership;
  readonly resolve: (configuration: Configuration) => void;
  readonly reject: (error: RaftError) => void;
}

/** The callers that wait for a membership change to complete. */
export class MembershipWaiters {
  #waiters: Waiter[] = [];

  get isEmpty(): boolean {
    return this.#waiters.length === 0;
  }

  wait(membership: Membership): Promise<Configuration> {
    return new Promise((resolve, reject) => this.#waiters.push({ membership, resolve, reject }));
  }

  /**
   * Rejects the waiting callers because a new change, which builds on the previous change, replaces it. The membership
   * that those callers requested will not be reached.
   */
  supersede(): void {
    this.abandon(new RaftError('superseded', 'another membership change replaced this one'));
  }

  /**
   * Settles all waiters once a final configuration is committed, that is, one that is not joint and has no further
   * target.
   */
  look({ configuration, configurationIndex, commit }: RaftView): void {
    if (this.isEmpty || configurationIndex > commit) return;
    if (isJoint(configuration) || configuration.target !== null) return;
    for (const { membership, resolve, reject } of this.#waiters.splice(0)) {
      if (sameMembership(membership, configuration)) resolve(configuration);
      else reject(new RaftError('superseded', 'the members changed, but not as requested'));
    }
  }

  abandon(error: RaftError): void {
    for (const { reject } of this.#waiters.splice(0)) reject(error);
  }
}
