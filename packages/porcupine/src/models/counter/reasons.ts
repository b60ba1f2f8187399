import type { Reason, Violation } from '../../model.ts';
import type { CounterInput, CounterOutput } from './operations.ts';
import type { Operation } from '../../operation.ts';
import { isBefore, lostOrStale, mayPrecede, nameOperation, onKey } from '../../explain/reasons/words.ts';

type CounterViolation = Violation<CounterInput, CounterOutput>;
type CounterOperation = Operation<CounterInput, CounterOutput>;

export function explainCounter(violation: CounterViolation): Reason | undefined {
  const reads = violation.core.filter(({ input, output }) => input.f === 'read' && output !== undefined);
  for (const read of reads) {
    const reason = outOfRange(violation, read);
    if (reason !== undefined) return reason;
  }
  for (const read of reads) {
    for (const earlier of reads) {
      const reason = isBefore(earlier, read) ? backwards(violation, earlier, read) : undefined;
      if (reason !== undefined) return reason;
    }
  }
  return undefined;
}

/** Finds a read that returned less than the lowest possible value of the counter, or more than the highest. */
function outOfRange({ key, operations }: CounterViolation, read: CounterOperation): Reason | undefined {
  const seen = read.output!;
  const { least, most } = range(operations, read);
  const claim = `${nameRead(read)}${onKey(key)} returned ${seen}`;
  if (seen < least) {
    const sentence = `${claim}, but the counter must have been at least ${least} by then`;
    // Only the last read is tested, because each test goes through all operations.
    const last = operations.findLast(({ input, output }) => input.f === 'read' && output !== undefined);
    const lacksNothing = (later: CounterOperation) =>
      later === last && later.output! >= range(operations, later).least;
    return { kind: lostOrStale('lost-update', read, operations, lacksNothing), sentence };
  }
  if (seen > most) {
    const sentence = `${claim}, but the counter can have been at most ${most} by then`;
    return { kind: 'phantom-value', sentence };
  }
  return undefined;
}

function range(
  operations: readonly CounterOperation[],
  read: CounterOperation,
): { least: number; most: number } {
  let [least, most] = [0, 0];
  for (const operation of operations) {
    const { input } = operation;
    if (input.f === 'read' || !mayPrecede(operation, read)) continue;
    const certain = isBefore(operation, read);
    if (certain || input.value < 0) least += input.value;
    if (certain || input.value > 0) most += input.value;
  }
  return { least, most };
}

/** Finds a read that returned less than an earlier read, although the counter can only have grown in between. */
function backwards(
  { key, operations }: CounterViolation,
  earlier: CounterOperation,
  read: CounterOperation,
): Reason | undefined {
  if (earlier.output! <= read.output!) return undefined;
  const fell = operations.some(
    (operation) =>
      operation.input.f === 'add' &&
      operation.input.value < 0 &&
      operation.return >= earlier.call &&
      mayPrecede(operation, read),
  );
  if (fell) return undefined;
  const sentence =
    `${nameRead(read)}${onKey(key)} returned ${read.output}, but it began after ${nameRead(earlier)} had returned ` +
    `${earlier.output}, and nothing decremented the counter in between`;
  return { kind: 'stale-read', sentence };
}

function nameRead(read: CounterOperation): string {
  return nameOperation(read, 'read');
}
