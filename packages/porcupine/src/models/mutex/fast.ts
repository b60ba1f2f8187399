import type { MutexInput, MutexOutput } from './operations.ts';
import { groupBy } from '../partition-by-key.ts';
import { isOptional } from '../../operation.ts';
import type { Operation } from '../../operation.ts';
import type { FastOutcome, FastPath } from '../../fast/fast-path.ts';
import { sortByCall } from '../../fast/sort.ts';
import { orderZones } from '../../fast/zones.ts';

type MutexOperation = Operation<MutexInput, MutexOutput>;
type Outcome = FastOutcome<MutexInput, MutexOutput>;

/**
 * The fast path for locks whose owners each run one operation at a time. Each period in which the lock is held is a
 * zone, and no two zones may overlap, as in the zone test for registers (Gibbons and Korach 1997). The fast path does
 * not apply if an operation was refused. See packages/porcupine/proofs/fast-paths.md.
 */
export const sequentialOwners: FastPath<MutexInput, MutexOutput> = {
  method: 'mutex',
  bytesPerOperation: 160,
  *decide(operations) {
    const sorted = Array.from(sortByCall(operations), (position) => operations[position]!);
    if (sorted.some((operation) => operation.output !== true && !isOptional(operation))) return undefined;
    const holds: Hold[] = [];
    yield;
    for (const own of groupBy(sorted, ({ input }) => input.owner).values()) {
      if (!isSequential(own)) return undefined;
      const witness = collectHolds(own, holds);
      if (witness !== undefined) return { verdict: 'invalid', witness };
    }
    yield;
    return order(holds);
  },
};

/** The period from an `acquire` to the next `release` by the same owner. */
interface Hold {
  readonly acquire: MutexOperation;
  release: MutexOperation | undefined;
}

/** Whether each operation ends before the next begins. Only the last one can then have an unknown outcome. */
function isSequential(own: readonly MutexOperation[]): boolean {
  return own.every((operation, i) => i === 0 || own[i - 1]!.return < operation.call);
}

/**
 * @returns operations that cannot be ordered, if the owner acquires the lock while holding it, or releases the lock
 * without holding it.
 */
function collectHolds(own: readonly MutexOperation[], holds: Hold[]): readonly MutexOperation[] | undefined {
  let last: Hold | undefined;
  for (const [i, operation] of own.entries()) {
    const isHeld = last !== undefined && last.release === undefined;
    if (isHeld === (operation.input.f === 'release')) {
      if (last !== undefined && isHeld) last.release = operation;
      // An acquire of unknown outcome can be assumed not to have taken the lock.
      else if (!isOptional(operation)) holds.push((last = { acquire: operation, release: undefined }));
    } else if (!isOptional(operation)) return own.slice(Math.max(0, i - (isHeld ? 1 : 2)), i + 1);
  }
  return undefined;
}

function order(holds: readonly Hold[]): Outcome {
  const ordered = orderZones({
    firstReturn: Float64Array.from(holds, ({ acquire }) => acquire.return),
    lastCall: Float64Array.from(holds, ({ release }) => release?.call ?? Infinity),
  });
  const of = ({ acquire, release }: Hold) => (release === undefined ? [acquire] : [acquire, release]);
  if ('conflict' in ordered) {
    return { verdict: 'invalid', witness: ordered.conflict.flatMap((hold) => of(holds[hold]!)) };
  }
  const sequence = Array.from(ordered.order, (hold) => of(holds[hold]!)).flat();
  return { verdict: 'valid', order: sequence.map(({ id }) => id) };
}
