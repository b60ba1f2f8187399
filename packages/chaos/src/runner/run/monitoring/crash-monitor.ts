import { EnvironmentWrapper } from '../../environment/environment-wrapper.ts';
import type { Environment, NodeExit } from '../../environment/environment.ts';
import type { Recorder } from '../../history/recorder.ts';
import { ExitPoller } from './exit-poller.ts';
import { ExpectedExits } from './expected-exits.ts';

/**
 * The maximum number of notes. It applies to each node and phase separately, so that a crash loop at the start cannot
 * use up the notes of the main phase.
 */
const MAX_NOTES = 10;

export interface CrashMonitorOptions {
  readonly environment: Environment;
  readonly recorder: Recorder;
}

/**
 * Records a note of the kind `crash` for each exit of a node that the runner did not cause, and a note of the kind
 * `exit` for other exits.
 */
export class CrashMonitor {
  /**
   * The run must act through this environment, because the monitor learns from its calls which exits the runner caused.
   * The monitor is active from the environment's `start` until its `stop`.
   */
  readonly environment: Environment;
  readonly #recorder: Recorder;
  readonly #expected: ExpectedExits;
  /** When each phase began. */
  readonly #phases: number[] = [];
  /** The number of crashes, by phase and node. */
  readonly #counts = new Map<string, number>();
  #stoppedAt = Infinity;
  #isOver = false;

  constructor({ environment, recorder }: CrashMonitorOptions) {
    this.#recorder = recorder;
    this.#expected = new ExpectedExits(() => recorder.now());
    const record = (exit: NodeExit): void => this.#record(exit);
    const wrapper = EnvironmentWrapper.of(environment);
    wrapper.intercept({
      ...this.#expected.interceptors,
      'environment.stop': (call) => this.#stop(call),
      'environment.shutDown': async (call) => {
        const shutdown = await call();
        if (shutdown.crash !== undefined) record(shutdown.crash);
        return shutdown;
      },
    });
    if (environment.watchExits !== undefined) environment.watchExits(record);
    else if ((environment.pool ?? environment).fate !== undefined)
      wrapper.intercept(new ExitPoller(environment, record).interceptors);
    this.environment = wrapper.environment;
    recorder.subscribe((event) => {
      if (event.process !== 'nemesis') return;
      const { f, value, time } = event;
      if (!('status' in value)) return void (value.kind === 'phase' && this.#phases.push(time));
      if (f === 'start') this.#expected.faultStarted(value);
      else this.#expected.faultStopped(value);
    });
  }

  /**
   * Ignores the exits during the final stop. The nodes stop one after another, and the last nodes may exit by
   * themselves because the first nodes are gone.
   */
  async #stop(call: () => unknown): Promise<void> {
    this.#stoppedAt = Math.min(this.#stoppedAt, this.#recorder.now());
    try {
      await call();
    } finally {
      this.#isOver = true;
    }
  }

  #record(exit: NodeExit): void {
    const { node, log = [], agoMs = 0 } = exit;
    const at = Math.max(0, this.#recorder.now() - Math.round(Math.max(0, agoMs) * 1e6));
    const cause = this.#expected.causeOf(exit, at);
    // The exit of a member that the runner has removed is the expected effect of that fault, so it gets no note.
    if (this.#isOver || at > this.#stoppedAt || cause === 'removal') return;
    const kind = exit.isOfOtherService === true || cause !== undefined ? 'exit' : 'crash';
    const key = `${this.#phases.findLastIndex((time) => time <= at)} ${kind} ${node}`;
    const count = (this.#counts.get(key) ?? 0) + 1;
    this.#counts.set(key, count);
    if (count > MAX_NOTES) return;
    const more =
      count === MAX_NOTES
        ? `; its further ${kind === 'crash' ? 'crashes' : 'exits'} in this phase are not recorded`
        : '';
    this.#recorder.note({ kind, node, description: `${exit.description}${more}`, log, at });
  }
}
