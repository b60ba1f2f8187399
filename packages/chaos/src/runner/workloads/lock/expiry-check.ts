import { OperationCheck, type InvokedOperation } from '../../checkers/operation-check.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { HistoryEvent } from '../../history/event.ts';

/** A system may refuse a free lock now and then, so a lock is stuck only after this many refusals over this long. */
const STUCK = { refusals: 3, ns: 1e9 };

/** A lock that may have a holder. */
interface Taken {
  /** The last `acquire` that may have taken it. */
  readonly acquire: CompletedOperation;
  /** The refusals since its lease must have ended. */
  refusals: CompletedOperation[];
}

/**
 * Checks that every lease ends. A restart or an election may renew all leases, so time counts only while no fault is in
 * force, the leader stays the same, and every operation succeeds.
 */
export class ExpiryCheck extends OperationCheck {
  readonly #maxLeaseMs: number;
  readonly #taken = new Map<string, Taken>();
  /** For each process, the key of its pending `acquire`, which may already have taken the lock. */
  readonly #pending = new Map<number, string>();
  readonly #faults = new Set<unknown>();
  /** The start of the current undisturbed period. It is undefined between a disturbance and the next answer. */
  #undisturbedSince: number | undefined;

  constructor(maxLeaseMs: number) {
    super('stuck');
    this.#maxLeaseMs = maxLeaseMs;
  }

  override observe(event: HistoryEvent): void {
    super.observe(event);
    if (event.process !== 'nemesis' || event.value.kind === 'phase') return;
    this.#undisturbedSince = undefined;
    if (!('id' in event.value)) return;
    if (event.f === 'start') this.#faults.add(event.value.id);
    else this.#faults.delete(event.value.id);
  }

  protected override invoked({ f, process, key }: InvokedOperation): void {
    if (f === 'acquire') this.#pending.set(process, key);
  }

  protected completed(operation: CompletedOperation): void {
    const { f, type, process, key, result, endTime } = operation;
    this.#pending.delete(process);
    if (type !== 'ok' || this.#faults.size > 0) this.#undisturbedSince = undefined;
    else this.#undisturbedSince ??= endTime;
    if (type === 'fail') return;
    if (f === 'release') {
      if (type === 'ok' && this.#taken.get(key)?.acquire.value === operation.value) this.#taken.delete(key);
    } else if (type === 'info' || result === true) this.#taken.set(key, { acquire: operation, refusals: [] });
    else this.#judgeRefusal(operation);
  }

  protected unknownReason(): undefined {
    return undefined;
  }

  #judgeRefusal(refusal: CompletedOperation): void {
    const { key, time } = refusal;
    const taken = this.#taken.get(key);
    if (taken === undefined) return;
    const { acquire } = taken;
    const expiredAt = Math.max(acquire.endTime, this.#undisturbedSince ?? Infinity) + this.#maxLeaseMs * 1e6;
    if (time <= expiredAt) taken.refusals = [];
    else if (![...this.#pending.values()].includes(key)) taken.refusals.push(refusal);
    const [first = refusal] = taken.refusals;
    if (taken.refusals.length < STUCK.refusals || time - first.time < STUCK.ns) return;
    this.#taken.delete(key);
    const sentence = `${key} was still taken ${Math.round((time - acquire.endTime) / 1e6)} ms after its last acquire, although maxLeaseMs is ${this.#maxLeaseMs}.`;
    this.findings.violation('stuck', { sentence, key, operations: [acquire.index, refusal.index] });
  }
}
