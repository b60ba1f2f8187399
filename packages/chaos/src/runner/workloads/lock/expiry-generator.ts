import type { GeneratorContext, OperationSource, Wait } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';

/** An owner who may hold a lock. */
interface Holder {
  readonly process: number;
  readonly owner: Json;
  /** In the generator's time; infinite for an abandoned lock. */
  readonly releaseMs: number;
}

/** Each of these locks gives one chance to test the moment at which a lease ends. */
const ABANDONED = Array.from({ length: 6 }, (_, at) => `abandoned_${at}`);
/**
 * This lock changes its owner all the time. If a server keeps the timer of a former owner, that timer ends the hold of
 * a later owner.
 */
const REUSED = 'reused';
const POLL_MS = 5;
const HOLD_MS = 400;
/**
 * How long the clients continue after the last lease has ended (`ended`), and at most after it should have ended
 * (`due`).
 */
const MARGIN_MS = { ended: 2000, due: 4000 };

/**
 * The final operations for locks whose leases must end. Restarts renew leases, so a long lease never ends between
 * faults. After the faults, the processes therefore abandon some locks. They then try to acquire those locks, and all
 * locks whose holder is in doubt, until each has had a new owner.
 */
export class ExpiryGenerator implements OperationSource {
  readonly #holdMs: number;
  readonly #maxLeaseMs: number;
  readonly #holders = new Map<string, Holder>();
  readonly #unused = [...ABANDONED];
  /** The processes that have waited since their last request. */
  readonly #rested = new Set<number>();
  #nowMs: number | undefined;
  #endMs = Infinity;

  constructor(leaseMs: number, maxLeaseMs: number) {
    this.#holdMs = Math.min(HOLD_MS, leaseMs / 2);
    this.#maxLeaseMs = maxLeaseMs;
  }

  next({ process, timeMs, random, unique }: GeneratorContext): Operation | Wait | null {
    if (this.#nowMs === undefined) this.#endMs = timeMs + this.#maxLeaseMs + MARGIN_MS.due;
    this.#nowMs = timeMs;
    const acquire = (key: string): Operation => ({ f: 'acquire', key, value: `owner${unique()}` });
    const fresh = this.#unused.pop();
    if (fresh !== undefined) return acquire(fresh);
    const all = [...this.#holders];
    const due = all.find(([, holder]) => holder.process === process && holder.releaseMs <= timeMs);
    if (due !== undefined) return { f: 'release', key: due[0], value: due[1].owner };
    if (timeMs >= this.#endMs) return null;
    if (!this.#rested.delete(process)) {
      this.#rested.add(process);
      return { waitMs: POLL_MS };
    }
    // A lock may be reentrant, so no process asks for a lock that it may already hold.
    const keys = [...new Set([REUSED, ...this.#holders.keys()])].filter(
      (key) => this.#holders.get(key)?.process !== process,
    );
    return keys.length === 0 ? { waitMs: POLL_MS } : acquire(random.pick(keys));
  }

  observe({ f, type, process, key, value: owner, result }: CompletedOperation): void {
    const former = this.#holders.get(key);
    if (f === 'release') {
      if (type === 'ok' && former?.owner === owner) this.#release(key);
    } else if (type === 'info' || result === true) {
      const isAbandoned = type === 'info' || (former === undefined && ABANDONED.includes(key));
      const releaseMs = isAbandoned ? Infinity : (this.#nowMs ?? Infinity) + this.#holdMs;
      this.#holders.set(key, { process, owner, releaseMs });
    }
  }

  #release(key: string): void {
    this.#holders.delete(key);
    if (
      this.#nowMs !== undefined &&
      key !== REUSED &&
      [...this.#holders.keys()].every((one) => one === REUSED)
    )
      this.#endMs = Math.min(this.#endMs, this.#nowMs + MARGIN_MS.ended);
  }
}
