/** A condition variable, so that waiting needs no polling. */
export class Condition {
  private readonly checks = new Set<() => void>();

  notify(): void {
    for (const check of this.checks) check();
  }

  /** Resolves with false after the timeout. */
  async until(holds: () => boolean, timeoutMs = 1500): Promise<boolean> {
    if (holds()) return true;
    return await new Promise((resolve) => {
      const finish = (result: boolean): void => {
        clearTimeout(timer);
        this.checks.delete(check);
        resolve(result);
      };
      const check = (): void => {
        if (holds()) finish(true);
      };
      const timer = setTimeout(finish, timeoutMs, false);
      this.checks.add(check);
    });
  }
}
