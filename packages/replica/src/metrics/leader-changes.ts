import type { NodeEvent } from '@seaworthy/core';

/** Counts how often a member has learnt of a leader that differs from the previous leader. */
export class LeaderChanges {
  count = 0;
  #leader: string | null = null;

  see(event: NodeEvent): void {
    if (event.type !== 'role' || event.leader === null || event.leader === this.#leader) return;
    this.#leader = event.leader;
    this.count++;
  }
}
