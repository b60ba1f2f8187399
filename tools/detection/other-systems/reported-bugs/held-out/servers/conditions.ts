/** Lets asynchronous code wait for a predicate over state that other code changes. */
export class Conditions {
  readonly #checks = new Set<() => void>();

  /** Resolves once the predicate holds or the time is up, so the caller must check the state again. */
  wait(predicate: () => boolean, timeoutMs: number): Promise<void> {
    if (predicate()) return Promise.resolve();
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer);
        this.#checks.delete(check);
        resolve();
      };
      const check = (): void => {
        if (predicate()) finish();
      };
      const timer = setTimeout(finish, timeoutMs);
      this.#checks.add(check);
    });
  }

  notify(): void {
    for (const check of this.#checks) check();
  }
}
