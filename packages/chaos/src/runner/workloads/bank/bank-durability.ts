import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { BankAccounts, type Balances } from './bank-accounts.ts';
import { ConvergenceCheck } from '../../checkers/convergence-check.ts';
import { Unreached } from '../../checkers/unreached.ts';

type Transfer = Readonly<Record<'from' | 'to' | 'amount', number>>;

/** The generator confines transfers whose outcome may stay unknown to this many accounts, starting with account 0. */
export const PROBE_ACCOUNTS = 2;
/**
 * The name of the count of transfers that have an unknown outcome and touch any of the other accounts. If there are no
 * other accounts, all transfers of unknown outcome are counted.
 */
const UNKNOWN_TRANSFERS = 'possible excuses';
/** If there are more such transfers than this per account, they could hide a small loss. */
const EXCUSES_PER_ACCOUNT = 4;

/**
 * If the transfers of unknown outcome have more possible sums than this, each account is only checked against its own
 * bounds.
 */
const MAX_SUMS = 20_000;

/** How many accounts a bank needs so that this many transfers of unknown outcome cannot hide a loss. */
export function accountsFor(excuses: number): number {
  return PROBE_ACCOUNTS + Math.ceil(excuses / EXCUSES_PER_ACCOUNT);
}

/**
 * Checks that the final balances result from the acknowledged transfers plus some of the transfers of unknown outcome.
 * Checking the total is not enough, because a bank that forgets whole transfers keeps its total.
 */
export class BankDurabilityCheck extends ConvergenceCheck<null> {
  readonly #accounts: BankAccounts;
  readonly #unreached = new Unreached();
  readonly #unknown: Transfer[] = [];
  /** By account: its balance after the acknowledged transfers. */
  #expected: number[] = [];
  /** Set if the test has added operations of its own, which may change balances too. */
  #hasOtherWrites = false;

  constructor(initial: Balances, convergenceMs: number) {
    super(() => null, convergenceMs);
    this.#accounts = new BankAccounts(initial);
  }

  override observe(event: HistoryEvent): void {
    this.#unreached.observe(event);
    super.observe(event);
  }

  protected completed(operation: CompletedOperation): void {
    const { f, key, type, value, final } = operation;
    const isUnreached = this.#unreached.isUnreached(operation, this.isReplay);
    this.states.get('');
    this.#accounts.observe(operation);
    if (f === 'init') this.#expected = Object.values(value as Balances);
    else if (f === 'read' && type === 'ok' && final) this.#read({ ...operation, key: '' });
    else if (f !== 'transfer' || key !== '') this.#hasOtherWrites ||= f !== 'read';
    else if (type === 'info' && !isUnreached) this.#unknown.push(value as Transfer);
    else if (type === 'ok') {
      this.#expected = moved(this.#expected, value as Transfer);
      this.findings.count('acknowledged');
    }
  }

  protected override unknownReason(): string | undefined {
    if (this.#hasOtherWrites) return undefined;
    const excuses = this.#countExcuses();
    const accounts = Math.max(1, this.#accounts.count - PROBE_ACCOUNTS);
    if (excuses <= EXCUSES_PER_ACCOUNT * accounts || this.mayLose) return super.unknownReason();
    return `${excuses} transfers of unknown outcome could hide a lost transfer; answer fail for a transfer that certainly did not happen, or give the bank at least ${accountsFor(excuses)} accounts`;
  }

  #countExcuses(): number {
    const hasOthers = this.#accounts.count > PROBE_ACCOUNTS;
    return this.#unknown.filter((transfer) => !hasOthers || lastAccount(transfer) >= PROBE_ACCOUNTS).length;
  }

  #read(read: CompletedOperation): void {
    const expected = this.#expected.slice(0, this.#accounts.count);
    const found = expected.map((_, account) => (read.result as Balances)[account] ?? NaN);
    const rest = found.map((balance, account) => balance - (expected[account] ?? 0));
    if (this.#hasOtherWrites || isSumOfSome(rest, this.#unknown)) {
      const excuses = this.#countExcuses();
      if (this.settle(read, []) && excuses > 0) this.findings.count(UNKNOWN_TRANSFERS, excuses);
      return;
    }
    const unknown =
      this.#unknown.length === 0
        ? ''
        : `, and the transfers of unknown outcome (${this.#unknown.length}) do not explain the difference`;
    const sentence = `transfers were lost or repeated: the final balances are ${found.join(', ')}, but the acknowledged transfers lead to ${expected.join(', ')}${unknown}.`;
    this.settle(read, [{ sentence, operations: [read.index] }]);
  }
}

function lastAccount({ from, to }: Transfer): number {
  return Math.max(from, to);
}

function moved(balances: readonly number[], { from, to, amount }: Transfer): number[] {
  return balances.map((balance, at) => balance + (at === to ? amount : 0) - (at === from ? amount : 0));
}

/** Whether some of the transfers change the balances by `change`. */
function isSumOfSome(change: readonly number[], transfers: readonly Transfer[]): boolean {
  // How much the remaining transfers can add to each account, and how much they can take from it.
  const [gains, costs] = [change.map(() => 0), change.map(() => 0)];
  const reach = ({ from, to, amount }: Transfer, sign: number): void => {
    gains[to] = (gains[to] ?? 0) + sign * amount;
    costs[from] = (costs[from] ?? 0) + sign * amount;
  };
  const isInReach = (rest: readonly number[]): boolean =>
    rest.every((amount, at) => amount <= (gains[at] ?? 0) && -amount <= (costs[at] ?? 0));
  for (const transfer of transfers) reach(transfer, 1);
  let rests = [change].filter(isInReach);
  // This order finishes one account after another, which keeps the number of possible sums small.
  for (const transfer of transfers.toSorted((a, b) => lastAccount(b) - lastAccount(a))) {
    if (rests.length > MAX_SUMS || rests.some((rest) => rest.every((amount) => amount === 0))) return true;
    reach(transfer, -1);
    const undone = rests.map((rest) => moved(rest, { ...transfer, amount: -transfer.amount }));
    rests = [...new Map([...rests, ...undone].filter(isInReach).map((rest) => [rest.join(), rest])).values()];
  }
  return rests.length > 0;
}
