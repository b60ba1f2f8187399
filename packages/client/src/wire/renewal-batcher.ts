import type { Transaction } from './transaction.ts';

/**
 * The most renewals in one transaction. Load shedding counts the transaction as one write, so it must stay cheap.
 */
const MAX_RENEWALS = 64;

/** @internal A transaction that renews leases. A lease that has ended does not affect the others. */
export function renewalOf(leases: readonly number[]): Transaction {
  return { if: [], then: leases.map((lease) => ({ do: 'renew', lease })), else: [] };
}

/**
 * Gathers the renewals of one caller, so that they can share a transaction. A renewal is a small part of the cost of
 * its transaction, which every replica must decode, deduplicate and answer.
 *
 * @internal
 */
export class RenewalBatcher<Renewal> {
  readonly #send: (renewals: readonly Renewal[]) => void;
  readonly #defer: (flush: () => void) => void;
  #gathered: Renewal[] = [];

  /** A batch is sent when it is full, or when `defer` calls back, which by default is in a microtask. */
  constructor(
    send: (renewals: readonly Renewal[]) => void,
    defer = (flush: () => void): void => void Promise.resolve().then(flush),
  ) {
    this.#send = send;
    this.#defer = defer;
  }

  add(renewal: Renewal): void {
    const count = this.#gathered.push(renewal);
    if (count === MAX_RENEWALS) this.flush();
    else if (count === 1) this.#defer(() => this.flush());
  }

  flush(): void {
    const renewals = this.#gathered;
    if (renewals.length === 0) return;
    this.#gathered = [];
    this.#send(renewals);
  }
}
