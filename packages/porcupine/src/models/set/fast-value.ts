import type { SetInput, SetOutput } from './operations.ts';
import { isOptional } from '../../operation.ts';
import type { Operation } from '../../operation.ts';
import { STRIDE } from '../../fast/fast-path.ts';
import type { FastOutcome, FastPath } from '../../fast/fast-path.ts';
import { sortByCall } from '../../fast/sort.ts';

type SetOperation = Operation<SetInput, SetOutput>;
type Outcome = FastOutcome<SetInput, SetOutput>;

/**
 * The fast path for a single value that is added to a set once, and removed at most once. Only the times of the
 * addition and the removal matter. It is enough to try one choice: add the value as late, and remove it as early, as
 * the operations that saw the value allow. See packages/porcupine/proofs/fast-paths.md.
 */
export const valueOnce: FastPath<SetInput, SetOutput> = {
  method: 'set',
  bytesPerOperation: 64,
  *decide(operations) {
    const history = sortOut(operations);
    if (operations.length > STRIDE) yield;
    return history === undefined ? undefined : decide(history);
  },
};

interface ValueHistory {
  readonly add: SetOperation | undefined;
  /** The completed operations that removed the value. */
  readonly removes: readonly SetOperation[];
  /**
   * The earliest removal of unknown outcome. Later removals of unknown outcome are not needed, because this one can
   * take effect whenever they can.
   */
  readonly perhapsRemoved: SetOperation | undefined;
  /** The operations that found the value present, and those that found it absent. */
  readonly present: readonly SetOperation[];
  readonly absent: readonly SetOperation[];
}

/** Groups the operations, each group in the order of the calls. Returns `undefined` if the fast path does not apply. */
function sortOut(operations: readonly SetOperation[]): ValueHistory | undefined {
  const [adds, removes, lost, present, absent]: SetOperation[][] = [[], [], [], [], []];
  for (const position of sortByCall(operations)) {
    const operation = operations[position]!;
    const { input, output } = operation;
    const [first] = operations;
    if (input.f === 'read' || first!.input.f === 'read' || input.value !== first!.input.value)
      return undefined;
    if (isOptional(operation)) {
      // An operation that changes nothing can be assumed not to have happened.
      if (output === false || input.f === 'contains') continue;
      (input.f === 'add' ? adds! : lost!).push(operation);
    } else if (output === false) (input.f === 'add' ? present! : absent!).push(operation);
    else if (input.f === 'add' && output !== undefined) adds!.push(operation);
    else if (output === true) (input.f === 'contains' ? present! : removes!).push(operation);
    else return undefined;
  }
  if (adds!.length > 1) return undefined;
  return {
    add: adds![0],
    removes: removes!,
    perhapsRemoved: lost![0],
    present: present!,
    absent: absent!,
  };
}

function decide({ add, removes, perhapsRemoved, present, absent }: ValueHistory): Outcome {
  const seen = [...removes, ...present];
  if (add === undefined && seen.length > 0) return invalid([seen[0]!]);
  if (add === undefined || (isOptional(add) && seen.length === 0)) return valid(absent);
  if (removes.length > 1) return invalid([add, ...removes.slice(0, 2)]);
  const come = firstReturning([add, ...seen]);
  if (come.return < add.call) return invalid([add, come]);
  const stay = { add, come, present, absent };
  const [remove] = removes;
  if (remove !== undefined) return leave(stay, remove);
  const stayed = leave(stay, undefined);
  return stayed.verdict === 'valid' || perhapsRemoved === undefined ? stayed : leave(stay, perhapsRemoved);
}

interface Stay {
  readonly add: SetOperation;
  /** The value must have been added by the time this operation returns. */
  readonly come: SetOperation;
  readonly present: readonly SetOperation[];
  readonly absent: readonly SetOperation[];
}

/** Places the addition as late as possible, and the removal as early as possible. */
function leave({ add, come, present, absent }: Stay, remove: SetOperation | undefined): Outcome {
  const comes = come.return;
  const last = lastCalled([add, ...present, ...(remove === undefined ? [] : [remove])]);
  if (remove !== undefined && remove.return < last.call) return invalid([add, remove, last]);
  const goes = remove === undefined ? Infinity : Math.max(comes, last.call);
  const isBefore = ({ call }: SetOperation) => call <= comes;
  const torn = absent.find((operation) => !isBefore(operation) && operation.return < goes);
  if (torn !== undefined) {
    return invalid([add, come, torn, ...(remove === undefined ? [] : [remove, last])]);
  }
  return valid([
    ...absent.filter(isBefore),
    add,
    ...present,
    ...(remove === undefined ? [] : [remove]),
    ...absent.filter((operation) => !isBefore(operation)),
  ]);
}

function firstReturning(operations: readonly SetOperation[]): SetOperation {
  return operations.reduce((first, operation) => (operation.return < first.return ? operation : first));
}

function lastCalled(operations: readonly SetOperation[]): SetOperation {
  return operations.reduce((last, operation) => (operation.call > last.call ? operation : last));
}

function valid(operations: readonly SetOperation[]): Outcome {
  return { verdict: 'valid', order: operations.map(({ id }) => id) };
}

function invalid(witness: readonly SetOperation[]): Outcome {
  return { verdict: 'invalid', witness: [...new Set(witness)] };
}
