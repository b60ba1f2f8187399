import type { InvariantViolation } from './invariant-result.ts';

/** The balance of each account, as one read found it. */
export type Balances = Readonly<Record<string, number | null>>;

/** What every read of a bank must find. */
interface BankRules {
  readonly accounts: readonly string[];
  readonly total: number;
  /** Whether a balance may be below 0. */
  readonly negativeBalances: boolean;
}

/**
 * Describes what is wrong with one read of all accounts, as a phrase that can follow the words "a read". An empty
 * account may be missing from the read, because some tests delete empty accounts.
 *
 * @internal
 */
export function findBankFault(
  balances: Balances,
  { accounts, total, negativeBalances }: BankRules,
): { readonly type: Exclude<InvariantViolation['type'], 'long-fork'>; readonly what: string } | undefined {
  const found = Object.keys(balances);
  // Most reads list the accounts in the same order, which avoids searching the list.
  const unexpected = found.find((account, at) => account !== accounts[at] && !accounts.includes(account));
  if (unexpected !== undefined)
    return { type: 'unexpected-key', what: `found the unknown account ${unexpected}` };
  const empty = found.find((account) => balances[account] === null);
  if (empty !== undefined) return { type: 'nil-balance', what: `found no balance in the account ${empty}` };
  const sum = totalOf(balances);
  if (sum !== total) {
    const what = `found a total of ${sum} instead of ${total}`;
    const missing = accounts.find((account) => !Object.hasOwn(balances, account));
    if (missing === undefined) return { type: 'wrong-total', what };
    return { type: 'missing-account', what: `lacks the account ${missing}, and ${what}` };
  }
  if (negativeBalances || found.every((account) => balances[account]! >= 0)) return undefined;
  return { type: 'negative-value', what: 'found a negative balance' };
}

export function totalOf(balances: Balances): number {
  return Object.values(balances).reduce<number>((sum, balance) => sum + (balance ?? 0), 0);
}
