// Many services exit at their start if their database does not answer, and rely on their restart policy. Such an exit
// is not a crash if the runner is the reason why the database does not answer. All times are in milliseconds since the
// epoch.
import type { NodeExit } from '../../environment.ts';
import { isRestarted, type RestartedExit } from './exit-reporter.ts';

/** A server may refuse requests for this long after it has begun to listen. */
const SETTLE_MS = 2000;
/** A process that has found its peer missing may take this long to give up and exit. */
const EXIT_MS = 5000;

/** The time from when the runner took a node down until that node was up again. */
interface Outage {
  readonly node: string;
  readonly from: number;
  to: number;
  /** Whether a fault still keeps the node down. */
  isHeld: boolean;
  /** The start time of the node's latest process that has since exited. */
  failedStart: number;
}

/** The times in which nodes were down, or not yet up again, because of the runner. */
export class Outages {
  readonly #now: () => number;
  readonly #outages: Outage[] = [];
  #lastRecovery = -Infinity;

  constructor(now: () => number = Date.now) {
    this.#now = now;
  }

  /** To be called before the runner kills, stops or pauses a node. */
  begin(node: string): void {
    const ongoing = this.#ongoing.find((outage) => outage.node === node);
    if (ongoing !== undefined) Object.assign(ongoing, { isHeld: true, failedStart: -Infinity });
    else this.#outages.push({ node, from: this.#now(), to: Infinity, isHeld: true, failedStart: -Infinity });
  }

  /** To be called when the runner has started or resumed the node. */
  release(node: string): void {
    for (const outage of this.#ongoing) if (outage.node === node) outage.isHeld = false;
  }

  /** To be called when the node is up, or no longer expected to come up. */
  end(node: string): void {
    for (const outage of this.#ongoing)
      if (outage.node === node) outage.to = this.#lastRecovery = this.#now();
  }

  /**
   * Returns the exit, with `lackedPeer` set if its process started during another node's outage and exited during or
   * soon after that outage.
   */
  explain(exit: NodeExit): NodeExit | RestartedExit {
    if (!isRestarted(exit)) return exit;
    const exitedAt = this.#now() - (exit.agoMs ?? 0);
    const startedAt = exitedAt - exit.ranMs;
    const lacked = this.#ofOthers(exit.node).filter(
      ({ from, to }) => from <= startedAt && startedAt <= to + SETTLE_MS && exitedAt <= to + EXIT_MS,
    );
    this.#noteFailure(exit.node, startedAt);
    if (lacked.length === 0) return exit;
    const names = [...new Set(lacked.map(({ node }) => node))];
    const reason = `it had started while ${names.join(', ')} ${names.length === 1 ? 'was' : 'were'} not up`;
    return { ...exit, description: `${exit.description} (${reason})`, lackedPeer: true };
  }

  /**
   * Whether a process of the node started during another node's outage that has since ended, so that a new start may
   * succeed.
   */
  hasEndedSince(node: string, startedAt: number): boolean {
    return this.#ofOthers(node).some(({ from, to }) => from <= startedAt && startedAt <= to && to < Infinity);
  }

  /**
   * Once every node that is still down has failed to start after the last recovery, the runner is no longer the cause.
   * The outages of these nodes then end, because otherwise two crash loops would excuse each other.
   */
  #noteFailure(node: string, startedAt: number): void {
    const ongoing = this.#ongoing;
    for (const outage of ongoing) if (outage.node === node) outage.failedStart = startedAt;
    if (ongoing.every(({ isHeld, failedStart }) => !isHeld && failedStart > this.#lastRecovery + SETTLE_MS))
      for (const outage of ongoing) outage.to = this.#now();
  }

  get #ongoing(): Outage[] {
    return this.#outages.filter(({ to }) => to === Infinity);
  }

  #ofOthers(node: string): Outage[] {
    return this.#outages.filter((outage) => outage.node !== node);
  }
}
