import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';
import type { CheckerViolation } from '../../checkers/checker.ts';
import { ConvergenceCheck } from '../../checkers/convergence-check.ts';

/** What is known of one value that was written to a key. Operations are named by the indices of their invocations. */
interface Version {
  /** Missing if the transaction that wrote it is still open or has failed. */
  writtenBy?: number;
  isAcknowledged?: boolean;
  node?: string | undefined;
  /** The first committed transaction that read it. */
  seenBy?: number;
  /**
   * The history index from which the value was known to be stored. This is the index of its acknowledgement, or of the
   * end of `seenBy`.
   */
  knownAt: number;
}

type Versions = Map<Json, Version>;

/**
 * Checks durability at any isolation level. The final read of a list must contain every element that was acknowledged
 * or read. The final read of a register must not return a value that an acknowledged or observed write has replaced.
 * Weak levels formally allow both anomalies, because they may order the final read early.
 */
export class TransactionDurabilityCheck extends ConvergenceCheck<Versions> {
  readonly #model: TransactionModel;
  readonly #readsAreCommitted: boolean;
  readonly #isMultiPrimary: boolean;

  /**
   * `readsAreCommitted`: whether the level forbids reading the writes of a transaction that may still abort.
   * `isMultiPrimary`: whether nodes accept writes independently, so that a write through one node may win over a later
   * write through another node.
   */
  constructor(
    model: TransactionModel,
    readsAreCommitted: boolean,
    convergenceMs: number,
    isMultiPrimary = false,
  ) {
    super(() => new Map(), convergenceMs);
    this.#model = model;
    this.#isMultiPrimary = isMultiPrimary;
    this.#readsAreCommitted = readsAreCommitted;
  }

  override keysOf({ value }: CompletedOperation): string[] {
    return (value as readonly Step[]).map(([, key]) => JSON.stringify(key));
  }

  protected completed(operation: CompletedOperation): void {
    const { f, type, value, result } = operation;
    if (f !== 'txn' || !Array.isArray(value)) return;
    const steps = (type === 'ok' ? result : value) as readonly Step[];
    // The keys are held as JSON, so that the final reads can name them as the transactions did.
    for (const [at, [action, key, argument]] of steps.entries()) {
      const versions = this.states.get(JSON.stringify(key));
      const isReplaced =
        action === 'w' && steps.slice(at + 1).some(([g, other]) => g === 'w' && other === key);
      if (action !== 'r') {
        if (type !== 'fail' && !isReplaced) this.#write(operation, versionOf(versions, argument));
      } else if (type === 'ok') this.#read(operation, key, [argument ?? []].flat(), versions);
    }
  }

  #write({ type, index, endIndex, node }: CompletedOperation, version: Version): void {
    version.writtenBy = index;
    if (this.#isMultiPrimary) version.node = node;
    if (type !== 'ok') return;
    version.isAcknowledged = true;
    version.knownAt = Math.min(version.knownAt, endIndex);
    this.findings.count('acknowledged');
  }

  #read(read: CompletedOperation, key: Step[1], found: readonly Json[], versions: Versions): void {
    for (const value of this.#readsAreCommitted ? found : []) {
      const version = versionOf(versions, value);
      version.seenBy ??= read.index;
      version.knownAt = Math.min(version.knownAt, read.endIndex);
    }
    if (!read.final) return;
    const isList = this.#model === 'list-append';
    // A register's final value may have replaced any write that began before this value was known to be stored.
    const last = versions.get(found[0] as Json);
    const knownAt = found.length === 0 ? -1 : (last?.knownAt ?? Infinity);
    const losses = [...versions].flatMap(
      ([value, { writtenBy, isAcknowledged, seenBy, node }]): CheckerViolation[] => {
        if (writtenBy === undefined || found.includes(value) || (!isList && writtenBy < knownAt)) return [];
        if (!isList && last !== undefined && node !== last.node) return [];
        const witness = isAcknowledged === true ? [] : [seenBy];
        if (witness.includes(undefined)) return [];
        const write = `${isList ? 'append' : 'write'} of ${JSON.stringify(value)} to key ${String(key)}`;
        const end = isList ? 'lacks it' : `has ${found.length === 0 ? 'no' : 'the older'} value`;
        return [
          {
            sentence: `${write} was ${isAcknowledged === true ? 'committed' : 'seen by a read'} and is lost: the final read ${end}${isList || found.length === 0 ? '' : ` ${JSON.stringify(found[0])}`}.`,
            key: String(key),
            operations: [writtenBy, ...(witness as number[]), read.index],
            at: writtenBy,
          },
        ];
      },
    );
    this.settle({ ...read, key: JSON.stringify(key) }, losses);
  }
}

function versionOf(versions: Versions, value: Json): Version {
  const version = versions.get(value) ?? { knownAt: Infinity };
  versions.set(value, version);
  return version;
}
