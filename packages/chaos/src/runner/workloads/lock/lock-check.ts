import type { CompletedOperation } from '../../history/completed-operation.ts';
import { OperationCheck, type InvokedOperation } from '../../checkers/operation-check.ts';

/**
 * Mutual exclusion. An owner certainly holds a lock from the acknowledgement of its acquire until it invokes the
 * release, and two such intervals must not overlap. An acquire or release of unknown outcome proves nothing.
 */
export class LockCheck extends OperationCheck {
  readonly #leaseNs: number;
  /** For each key, the acquires of its current holders. */
  readonly #holders = new Map<string, readonly CompletedOperation[]>();
  /** The keys that have been acquired so far. It becomes undefined as soon as any key is acquired a second time. */
  #acquired: Set<string> | undefined = new Set();

  constructor(leaseMs: number) {
    super('acquired', 'refused', 'overlaps');
    this.#leaseNs = leaseMs * 1e6;
  }

  protected override invoked({ f, key, value }: InvokedOperation): void {
    if (f !== 'release') return;
    const others = this.#holders.get(key)?.filter((acquire) => acquire.value !== value) ?? [];
    if (others.length > 0) this.#holders.set(key, others);
    else this.#holders.delete(key);
  }

  protected completed(acquire: CompletedOperation): void {
    const { f, type, key, result, endTime } = acquire;
    if (f !== 'acquire' || type === 'info') return;
    this.findings.count(result === true ? 'acquired' : 'refused');
    if (result !== true) return;
    if (this.#acquired?.has(key) === true) this.#acquired = undefined;
    this.#acquired?.add(key);
    // A lease may have begun as early as the invocation.
    const holders = [...(this.#holders.get(key) ?? []), acquire].filter(
      ({ time }) => endTime < time + this.#leaseNs,
    );
    this.#holders.set(key, holders);
    const [first] = holders;
    if (first === undefined || first === acquire || !holders.includes(acquire)) return;
    const sentence = `process ${acquire.process} acquired ${key} while process ${first.process} held it.`;
    this.findings.violation('overlaps', { sentence, key, operations: [first.index, acquire.index] });
  }

  protected unknownReason(): string | undefined {
    return this.#acquired === undefined ? undefined : 'no lock was acquired a second time';
  }
}
