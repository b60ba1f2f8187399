import { findBankFault } from '@seaworthy/porcupine/internal';

import type { CompletedOperation } from '../../history/completed-operation.ts';
import { OperationCheck } from '../../checkers/operation-check.ts';
import { BankAccounts, type Balances } from './bank-accounts.ts';

/** The kinds of anomalies that the isolation level allows. */
type Allowed = Readonly<Record<string, boolean>>;

/**
 * Transfers move money but never create or destroy it, so every read must find the same accounts with the same total.
 */
export class BankCheck extends OperationCheck {
  readonly #accounts: BankAccounts;
  readonly #allowsOverdraft: boolean;
  readonly #allowed: Allowed;
  /**
   * The processes that have read all accounts. Other processes may be reading from a replica that has not received the
   * accounts yet.
   */
  readonly #informed = new Set<number>();
  #hasChanged = false;
  #hasFinalRead = false;

  constructor(initial: Balances, allowsOverdraft: boolean, allowed: Allowed) {
    super('reads', 'transfers', 'wrong totals');
    this.#accounts = new BankAccounts(initial);
    this.#allowsOverdraft = allowsOverdraft;
    this.#allowed = allowed;
  }

  protected completed(operation: CompletedOperation): void {
    if (this.#accounts.observe(operation)) this.#informed.clear();
    if (operation.type !== 'ok') return;
    if (operation.f === 'transfer') this.findings.count('transfers');
    if (operation.f === 'read') this.#read(operation);
  }

  protected unknownReason(): string | undefined {
    if (!this.#hasFinalRead) return 'the accounts had no final read';
    return this.#hasChanged ? undefined : 'no read saw the effect of a transfer';
  }

  #read({ process, index, final, result }: CompletedOperation): void {
    const balances = result as Balances;
    const report = (kind: string, what: string): void => {
      const anomaly = { sentence: `a read ${what}: ${JSON.stringify(balances)}.`, operations: [index] };
      if (this.#allowed[kind] === true) this.findings.allow(kind, anomaly);
      else this.findings.violation(kind, anomaly);
    };
    this.findings.count('reads');
    this.#hasFinalRead ||= final;
    const { initial } = this.#accounts;
    const accounts = Object.keys(initial);
    const missing = accounts.find((account) => balances[account] === undefined);
    if (missing !== undefined) {
      if (final || this.#informed.has(process)) report('missing accounts', `lacks the account ${missing}`);
      return;
    }
    this.#informed.add(process);
    this.#hasChanged ||= accounts.some((account) => balances[account] !== initial[account]);
    const fault = findBankFault(balances, {
      accounts,
      total: sum(initial),
      negativeBalances: this.#allowsOverdraft,
    });
    if (fault !== undefined)
      report(fault.type === 'negative-value' ? 'overdrafts' : 'wrong totals', fault.what);
  }
}

function sum(balances: Balances): number {
  return Object.values(balances).reduce((total, balance) => total + balance, 0);
}
