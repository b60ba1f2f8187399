import { formatDuration } from '../../../util/temporal.ts';
import type { Recorder } from '../../history/recorder.ts';
import { RunnerStalls } from '../../history/runner-stalls.ts';

const TICK_MS = 250;
/** The shortest gap between two ticks that counts as a stall. Shorter gaps are normal on a busy machine. */
const LEAST_GAP_NS = 1e9;
/** This much of each gap counts as running. Otherwise no wait would end if a client blocks the event loop in every call. */
const RUNNING_NS = 0.5e9;

/**
 * Records in the history when the runner itself has stalled. It also provides a clock that excludes these stalls, which
 * the waits of a run use.
 */
export class StallMonitor {
  /** The run's view also has these stalls, but it lags behind while the recorder holds events back. */
  readonly stalls: RunnerStalls = new RunnerStalls();
  readonly #recorder: Recorder;
  #timer: NodeJS.Timeout | undefined;
  #lastTick = 0;

  constructor(recorder: Recorder) {
    this.#recorder = recorder;
  }

  /** A monotonic time in milliseconds, which does not advance while the runner is stalled. */
  readonly runningMs = (): number => {
    this.tick();
    return (this.#recorder.now() - this.stalls.total) / 1e6;
  };

  start(): void {
    this.#lastTick = this.#recorder.now();
    this.#timer = setInterval(() => this.tick(), TICK_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#timer = undefined;
  }

  /**
   * Detects a stall. Any code that makes a decision based on the time must call this first, because overdue timers fire
   * in any order after a stall.
   */
  tick(): void {
    if (this.#timer === undefined) return;
    const [last, now] = [this.#lastTick, this.#recorder.now()];
    this.#lastTick = now;
    if (now - last < LEAST_GAP_NS) return;
    const description = `the runner stalled for ${formatDuration((now - last) / 1e6)}`;
    this.stalls.add(last + RUNNING_NS, now);
    this.#recorder.note({ kind: 'runner-stall', at: last + RUNNING_NS, description });
  }
}
