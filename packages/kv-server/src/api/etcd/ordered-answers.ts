/** Runs the answers of one stream in the order of their requests, although they become ready in any order. */
export class OrderedAnswers {
  readonly #onError: (error: unknown) => void;
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;

  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  get waiting(): number {
    return this.#waiting;
  }

  /** If `answer` is a promise, it must not reject. */
  add(answer: (() => void) | Promise<() => void>): void {
    if (this.#waiting === 0 && typeof answer === 'function') return answer();
    this.#waiting++;
    this.#last = this.#last
      .then(async () => {
        const run = await answer;
        this.#waiting--;
        run();
      })
      .catch(this.#onError);
  }
}
