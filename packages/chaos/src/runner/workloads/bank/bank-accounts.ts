import type { CompletedOperation } from '../../history/completed-operation.ts';

export type Balances = Readonly<Record<string, number>>;

/**
 * The accounts that a bank is known to have. For a large run, `init` offers more accounts than the workload's options
 * name. A system may create its accounts by itself and ignore that offer, so the further accounts count only once a read
 * has returned one of them.
 */
export class BankAccounts {
  /** The initial balance of each known account. */
  initial: Balances;
  #offered: Balances | undefined;

  constructor(initial: Balances) {
    this.initial = initial;
  }

  get count(): number {
    return Object.keys(this.initial).length;
  }

  /** Returns whether the operation has shown that the further accounts exist. */
  observe({ f, type, value, result }: CompletedOperation): boolean {
    if (f === 'init') this.#offered = value as Balances;
    const offered = this.#offered;
    if (f !== 'read' || type !== 'ok' || !offered) return false;
    const isFurther = (account: string): boolean => account in offered && !(account in this.initial);
    if (!Object.keys(result ?? {}).some(isFurther)) return false;
    [this.initial, this.#offered] = [offered, undefined];
    return true;
  }
}
