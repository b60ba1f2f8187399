import type { CompletedOperation } from '../history/completed-operation.ts';
import { OperationCheck } from './operation-check.ts';

export type Balances = Readonly<Record<string, number>>;

/** Transfers move money and make none: every read finds the same accounts with the same total. */
export class BankCheck extends OperationCheck {
  readonly #initial: Balances;
  readonly #allowsOverdraft: boolean;
  /** The processes that have read all accounts. The others may read a replica that the accounts have yet to reach. */
  readonly #informed = new Set<number>();
  #hasChanged = false;
  #hasFinalRead = false;

  constructor(initial: Balances, allowsOverdraft: boolean) {
    super('reads', 'transfers', 'wrong totals');
    this.#initial = initial;
    this.#allowsOverdraft = allowsOverdraft;
  }

  protected completed(operation: CompletedOperation): void {
    if (operation.type !== 'ok') return;
    if (operation.f === 'transfer') this.findings.count('transfers');
    if (operation.f === 'read') this.#read(operation);
  }

  protected doubt(): string | undefined {
    if (!this.#hasFinalRead) return 'the accounts had no final read';
    return this.#hasChanged ? undefined : 'no read saw the effect of a transfer';
  }

  #read({ process, index, final, result }: CompletedOperation): void {
    const balances = result as Balances;
    const report = (kind: string, what: string): void =>
      this.findings.violation(kind, {
        sentence: `a read ${what}: ${JSON.stringify(balances)}.`,
        operations: [index],
      });
    this.findings.count('reads');
    this.#hasFinalRead ||= final;
    const accounts = Object.keys(this.#initial);
    const missing = accounts.find((account) => balances[account] === undefined);
    if (missing !== undefined) {
      if (final || this.#informed.has(process)) report('missing accounts', `lacks the account ${missing}`);
      return;
    }
    this.#informed.add(process);
    this.#hasChanged ||= accounts.some((account) => balances[account] !== this.#initial[account]);
    const [found, total] = [sum(balances), sum(this.#initial)];
    if (found !== total) report('wrong totals', `found a total of ${found} in place of ${total}`);
    else if (!this.#allowsOverdraft && Object.values(balances).some((balance) => balance < 0))
      report('overdrafts', 'found a negative balance');
  }
}

function sum(balances: Balances): number {
  return Object.values(balances).reduce((total, balance) => total + balance, 0);
}
