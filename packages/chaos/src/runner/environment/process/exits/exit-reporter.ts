import type { NodeExit } from '../../environment.ts';

/** An exit after which a restart policy starts the node again. */
export interface RestartedExit extends NodeExit {
  /** How long the process had run. */
  readonly ranMs: number;
  /**
   * Set if the process started while the runner was keeping another node down, and exited during that outage or soon
   * after it.
   */
  readonly lackedPeer?: boolean;
}

export function isRestarted(exit: NodeExit): exit is RestartedExit {
  return 'ranMs' in exit;
}

/** Passes the exits that an environment notices to the listeners of its `watchExits`. */
export class ExitReporter {
  readonly #listeners: ((exit: NodeExit) => void)[] = [];

  /** Whether there is a listener. Without one, an environment does not need to poll for exits. */
  get isWatched(): boolean {
    return this.#listeners.length > 0;
  }

  watch(listener: (exit: NodeExit) => void): void {
    this.#listeners.push(listener);
  }

  report(exit: NodeExit): void {
    for (const listener of this.#listeners) listener(exit);
  }
}

/** Such as "n2 exited with code 134". */
export function describeExit({ node, exitCode, signal }: Omit<NodeExit, 'description'>): string {
  if (signal !== undefined) return `${node} was ended by ${signal}`;
  return exitCode === undefined ? `${node} exited` : `${node} exited with code ${exitCode}`;
}
