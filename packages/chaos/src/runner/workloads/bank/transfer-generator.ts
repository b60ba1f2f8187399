import { BankAccounts, type Balances } from './bank-accounts.ts';
import { PROBE_ACCOUNTS } from './bank-durability.ts';
import type { GeneratorContext, OperationSource } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Operation } from '../../history/operation.ts';

const MAX_AMOUNT = 5;
/** A transfer that has taken this many times as long as the last acknowledged one may never be answered. */
const OVERDUE_FACTOR = 4;

/**
 * Generates the transfers of the bank. Each transfer of unknown outcome can hide a loss in its two accounts. So while
 * answers are unreliable, a process transfers only between the first two accounts, and the other balances still reveal
 * any loss.
 */
export class TransferGenerator implements OperationSource {
  readonly #accounts: BankAccounts;
  /** The processes that have received an answer since the last error, and since a fault last began or ended. */
  readonly #answered = new Set<number>();
  /**
   * For each process, when it began its pending transfer. Only transfers that may use any of the accounts are listed.
   */
  readonly #pendingSinceMs = new Map<number, number>();
  #faultChanges = 0;
  #latencyMs = 0;

  constructor(initial: Balances) {
    this.#accounts = new BankAccounts(initial);
  }

  next({ process, random, timeMs, faults }: GeneratorContext): Operation {
    const faultChanges = faults === undefined ? 0 : faults.begun + faults.ended;
    if (faultChanges > this.#faultChanges) this.#answered.clear();
    this.#faultChanges = faultChanges;
    for (const [other, sinceMs] of this.#pendingSinceMs) {
      if (timeMs - sinceMs <= OVERDUE_FACTOR * this.#latencyMs) continue;
      this.#pendingSinceMs.delete(other);
      this.#answered.clear();
    }
    // Outside a run, the generator is never told about answers, so it does not restrict the accounts.
    const isDoubtful = faults !== undefined && (faults.hasSteps === true || !this.#answered.has(process));
    if (!isDoubtful) this.#pendingSinceMs.set(process, timeMs);
    const accounts = isDoubtful ? PROBE_ACCOUNTS : this.#accounts.count;
    const from = random.below(accounts);
    const to = (from + 1 + random.below(accounts - 1)) % accounts;
    return { f: 'transfer', value: { from, to, amount: 1 + random.below(MAX_AMOUNT) } };
  }

  observe(operation: CompletedOperation): void {
    const { f, type, process, time, endTime } = operation;
    this.#accounts.observe(operation);
    this.#pendingSinceMs.delete(process);
    if (f === 'transfer' && type !== 'info') {
      this.#answered.add(process);
      if (type === 'ok') this.#latencyMs = (endTime - time) / 1e6;
    } else if (type !== 'ok' && this.#answered.has(process)) this.#answered.clear();
  }
}
