import { membersOf } from '../raft/configuration.ts';
import type { Configuration, LogIndex, NodeId } from '../raft/types.ts';

/** Notices when a node is no longer a member. */
export class RemovalWatch {
  readonly #id: NodeId;
  #isMember: boolean;
  /** The log index of the configuration that removes this node. */
  #removedAt: LogIndex | null = null;

  constructor(id: NodeId, configuration: Configuration) {
    this.#id = id;
    this.#isMember = membersOf(configuration).includes(id);
  }

  /**
   * Call this when `configuration`, at `index`, takes effect. The same configuration can take effect again if a later
   * configuration is truncated.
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

  /** Whether the removal is final, now that everything up to `index` is committed. Returns true only once. */
  isFinal(index: LogIndex): boolean {
    if (this.#removedAt === null || index < this.#removedAt) return false;
    this.#removedAt = null;
    return true;
  }
}
