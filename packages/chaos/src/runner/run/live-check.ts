import type { HistoryCheck } from '../verdict/history-check.ts';
import type { Recorder } from '../history/recorder.ts';

/** Passes the events of a run to its checkers as they are recorded. */
export class LiveCheck {
  readonly #check: HistoryCheck;
  readonly #failure = new AbortController();

  constructor(check: HistoryCheck, recorder: Recorder) {
    this.#check = check;
    recorder.subscribe((event) => this.#attempt(() => check.observe(event)));
  }

  /**
   * Aborted, with a `bad_test` error as its reason, once a checker has failed. The other checkers still get the events.
   */
  get failure(): AbortSignal {
    return this.#failure.signal;
  }

  flush(): void {
    this.#attempt(() => this.#check.flush());
  }

  isViolated(): boolean {
    return this.#attempt(() => this.#check.isViolated()) ?? false;
  }

  #attempt<Result>(act: () => Result): Result | undefined {
    try {
      const result = act();
      this.#check.throwIfFailed();
      return result;
    } catch (error) {
      this.#failure.abort(error);
      return undefined;
    }
  }
}
