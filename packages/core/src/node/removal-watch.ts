import { membersOf } from '../raft/configuration.ts';
import type { Configuration, LogIndex, NodeId } from '../raft/types.ts';

/** Notices when a node is no longer a member. */
export class RemovalWatch {
  readonly #id: NodeId;
  #isMember: boolean;
  /** Where the configuration without this node is in the log. */
  #removedAt: LogIndex | null = null;

  constructor(id: NodeId, configuration: Configuration) {
    this.#id = id;
    this.#isMember = membersOf(configuration).includes(id);
  }

  /**
   * Call when `configuration`, at `index`, takes effect. That can happen again if a later configuration is truncated.
   */
  inEffect(index: LogIndex, configuration: Configuration): void {
    const isMember = membersOf(configuration).includes(this.#id);
    if (isMember) this.#removedAt = null;
    else if (this.#isMember) this.#removedAt = index;
    this.#isMember = isMember;
  }

  get isPending(): boolean {
    return this.#removedAt !== null;
  }

  /** Whether the removal is final, now that everything up to `index` is committed. Says so once. */
  isFinal(index: LogIndex): boolean {
    if (this.#removedAt === null || index < this.#removedAt) return false;
    this.#removedAt = null;
    return true;
  }
}
