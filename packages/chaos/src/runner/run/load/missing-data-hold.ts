import type { Environment } from '../../environment/environment.ts';
import { awaitService } from '../../nemesis/interface/await-write.ts';
import type { LiveRun } from '../../nemesis/interface/nemesis.ts';
import type { Rechecks } from './rechecks.ts';
import { BACKLOG_FACTOR } from './watch-work.ts';

/** Decides whether the next fault waits for a write that is missing, and for how long. */
export class MissingDataHold {
  readonly #rechecks: Rechecks;
  readonly #environment: Environment;
  readonly #quietMs: number;
  /**
   * Set once the system has failed to serve clients in time. The rule `liveness` judges that failure, and further waits
   * would only cost time.
   */
  #isGivenUp = false;

  constructor(rechecks: Rechecks, environment: Environment, quietMs: number) {
    this.#rechecks = rechecks;
    this.#environment = environment;
    this.#quietMs = quietMs;
  }

  /** Whether a write has stayed missing for as long as the end of a run would wait for it. */
  get endsFaults(): boolean {
    return this.#rechecks.suspicion !== undefined;
  }

  /** Whether the next fault must wait. */
  get isDue(): boolean {
    return !this.#isGivenUp && this.#rechecks.hasSuspect;
  }

  describe(): string {
    return this.#rechecks.describeHold();
  }

  async wait(run: LiveRun): Promise<void> {
    // A node that is still starting may have the only copy.
    this.#isGivenUp = !(await awaitService({ run, environment: this.#environment }, run.recoveryMs));
    if (this.#isGivenUp) return;
    await this.#rechecks.hold(this.#extraMs(run));
  }

  /** Reads all the data that can be read before the end, and waits for any write that is missing. */
  sweep(run: LiveRun): Promise<void> {
    return this.#rechecks.sweep(this.#extraMs(run));
  }

  #extraMs(run: LiveRun): number {
    const hasJobs = run.work !== undefined || run.view.application !== undefined;
    return this.#quietMs + (hasJobs ? BACKLOG_FACTOR * run.recoveryMs : 0);
  }
}
