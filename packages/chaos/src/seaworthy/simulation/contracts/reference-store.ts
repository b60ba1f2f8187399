import type { Entry } from '@seaworthy/core';
import { KvStateMachine } from '@seaworthy/kv-server';

import { describeReply } from './replies.ts';
import { SessionCheck } from './session-check.ts';

/** A committed entry, and the replies that it must give on every node. */
export interface Committed {
  readonly term: number;
  readonly replies: string;
}

/** A state machine outside of the cluster that applies every committed entry, and never takes or restores a snapshot. */
export class ReferenceStore {
  readonly #machine = new KvStateMachine();
  readonly #sessions = new SessionCheck();
  readonly #committed: Committed[] = [];
  readonly #log: Entry[] = [];

  /** All committed entries. */
  get log(): readonly Entry[] {
    return this.#log;
  }

  /** The highest index that any node has committed. */
  get index(): number {
    return this.#committed.length;
  }

  at(index: number): Committed | undefined {
    return this.#committed[index - 1];
  }

  /** How often a key that was never deleted has been written. */
  versionOf(key: string): number {
    return this.#machine.get(Buffer.from(key)).current?.version ?? 0;
  }

  hash(): string {
    return this.#machine.hash();
  }

  /** Applies the entry after {@link index}. */
  apply(entry: Entry): void {
    const [replies = []] = entry.kind === 'command' ? this.#machine.apply([entry]) : [];
    this.#log.push(entry);
    this.#committed.push({ term: entry.term, replies: replies.map(describeReply).join(', ') });
    if (entry.kind === 'command') this.#sessions.applied(entry, replies, this.#machine);
  }
}
