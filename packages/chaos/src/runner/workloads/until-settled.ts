import type { ConvergenceCheck } from '../checkers/convergence-check.ts';
import type { OperationSource, StatefulGenerator } from '../generators/generator.ts';
import type { Operation } from '../history/operation.ts';
import { Confirmation, REPEAT_MS } from './confirmation.ts';

/** The pause before a key that still has missing writes is read again. */
const REREAD_MS = 250;

/** The keys of one read. */
type Batch = readonly string[];

/** The keys that one process reads. A process keeps its keys, so the same node has to catch up. */
interface Reader {
  latest: Batch;
  mustPause: boolean;
  /** The batches that are still to be repeated in the current sweep. */
  sweep: Batch[];
  /** The batches that had a right answer, and wait for the next sweep. */
  answered: Batch[];
}

/** How the keys of a workload are read, and how to tell what such a read lacks. */
export interface KeyReads {
  readonly startCheck: () => ConvergenceCheck<unknown>;
  readonly readOf: (keys: readonly string[]) => Operation;
  readonly keysPerRead: number;
}

/** Final reads that the runner may also make between faults. */
export interface SettlingReads extends StatefulGenerator {
  readonly rechecks: KeyReads;
}

/**
 * Like {@link untilSettled}, for workloads whose keys are retired during a run and are not changed by a read.
 * `keysPerRecheck` is the maximum number of keys in one read while other clients are writing.
 */
export function untilSettledWithRechecks(
  startCheck: KeyReads['startCheck'],
  readOf: KeyReads['readOf'],
  keysPerRead = 1,
  keysPerRecheck: number = keysPerRead,
): SettlingReads {
  const rechecks = { startCheck, readOf, keysPerRead: keysPerRecheck };
  return { ...untilSettled(startCheck, readOf, keysPerRead), rechecks };
}

/**
 * Reads each key, `keysPerRead` keys at a time, until a separate instance of the check finds nothing missing. Each read
 * is then repeated until it is confirmed. These repetitions come last, so that they do not use up the time that other
 * keys have to catch up.
 */
export function untilSettled(
  start: () => ConvergenceCheck<unknown>,
  readOf: (keys: readonly string[]) => Operation,
  keysPerRead = 1,
): StatefulGenerator {
  return {
    start({ stalls }) {
      const check = start();
      if (stalls !== undefined) check.stalls = stalls;
      return readAll(check, readOf, keysPerRead);
    },
  };
}

function readAll(
  check: ConvergenceCheck<unknown>,
  readOf: (keys: readonly string[]) => Operation,
  keysPerRead: number,
): OperationSource {
  const readers = new Map<number, Reader>();
  const confirmation = new Confirmation();
  const isOpen = (batch: Batch): boolean => batch.some((key) => check.standingOf(key) === 'open');
  const isUnconfirmed = (batch: Batch): boolean =>
    batch.some((key) => check.standingOf(key) === 'complete') && confirmation.needsMore(batch.join());
  let unread: string[] | undefined;
  return {
    next({ process, random }) {
      // Read the oldest keys first, so that a run that stops at a violation finds the earliest loss.
      unread ??= check.keys().toReversed();
      const reader = readers.get(process) ?? { latest: [], mustPause: false, sweep: [], answered: [] };
      readers.set(process, reader);
      const { mustPause } = reader;
      reader.mustPause = false;
      if (isOpen(reader.latest)) return mustPause ? { waitMs: REREAD_MS } : readOf(reader.latest);
      reader.latest = unread.splice(-keysPerRead);
      while (reader.latest.length === 0 && reader.sweep.length > 0) {
        // In a fixed order, an API that takes its replicas in turn could send each key to the same replica every time.
        const [batch = []] = reader.sweep.splice(random.below(reader.sweep.length), 1);
        if (isUnconfirmed(batch)) reader.latest = batch;
      }
      if (reader.latest.length > 0) return readOf(reader.latest);
      reader.sweep = reader.answered.splice(0).filter(isUnconfirmed);
      return reader.sweep.length === 0 ? null : { waitMs: REPEAT_MS };
    },
    observe(operation) {
      const { f, type, final, process, result, endTime } = operation;
      check.replay(operation);
      const reader = final ? readers.get(process) : undefined;
      if (reader === undefined || reader.latest.length === 0) return;
      const hasDequeued = f === 'dequeue' && result !== null;
      reader.mustPause = !hasDequeued;
      // An element that has come out of a queue needs no confirmation. An empty queue does, because another replica may
      // still hold an element that was dequeued.
      if (type !== 'ok' || hasDequeued) return;
      if (isOpen(reader.latest)) return confirmation.wasWrong(reader.latest.join());
      confirmation.wasRight(reader.latest.join(), endTime / 1e6);
      reader.answered.push(reader.latest);
    },
  };
}
