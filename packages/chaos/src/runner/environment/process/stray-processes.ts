import { removeAtExit } from './cleanup/remove-at-exit.ts';
import { markerAssignment, newMarker } from './marker.ts';
import { ProcessTree, type TreeRecord } from './process-tree.ts';

const KILL_MS = 60_000;

/** Programs that belong to a run but to no node, such as those of a set-up, with whatever they leave running. */
export class StrayProcesses {
  readonly #marker = newMarker();
  readonly #tree: TreeRecord = { marker: this.#marker, since: 0, members: [] };
  #cancelRemoval: (() => void) | undefined;

  /** Returns the same command, marked as one of the run's stray processes. */
  mark(argv: readonly string[]): readonly string[] {
    this.#cancelRemoval ??= removeAtExit({ kind: 'processes', tree: this.#tree });
    return ['env', markerAssignment(this.#marker), ...argv];
  }

  async kill(): Promise<void> {
    if (this.#cancelRemoval === undefined) return;
    await new ProcessTree(this.#tree).kill(KILL_MS);
    this.#cancelRemoval();
  }
}
