import type { ConvergenceCheck } from '../checkers/convergence-check.ts';
import type { OperationSource, StatefulGenerator } from '../generators/generator.ts';
import type { Operation } from '../history/operation.ts';
import { DoubtedReads } from './doubted-reads.ts';

/** The pause before a key that still has missing writes is read again. */
const REREAD_MS = 250;

/** The keys that one process reads. A process keeps its keys, so the same node has to catch up. */
interface Reader {
  /** The keys of its latest read. */
  keys: readonly string[];
  isConfirming: boolean;
  mustPause: boolean;
  /** The keys that have had missing writes, ordered from the least to the most recently read. */
  readonly doubted: Set<string>;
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
 * Reads each key, `keysPerRead` keys at a time, until a separate instance of the check finds nothing missing. A key
 * that once lacked a write is then read until it has been right many times in a row. These confirmations come last, so
 * that they do not use up the time that other keys have to catch up.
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
  const doubts = new DoubtedReads();
  const isOpen = (key: string): boolean => check.standingOf(key) === 'open';
  const isUnconfirmed = (key: string): boolean => check.standingOf(key) === 'caught up' && doubts.has(key);
  let unread: string[] | undefined;
  return {
    next({ process }) {
      // Read the oldest keys first, so that a run that stops at a violation finds the earliest loss.
      unread ??= check.keys().toReversed();
      const reader = readers.get(process) ?? {
        keys: [],
        isConfirming: false,
        mustPause: false,
        doubted: new Set(),
      };
      readers.set(process, reader);
      const { mustPause } = reader;
      reader.mustPause = false;
      reader.keys = reader.keys.filter(isOpen);
      if (mustPause && reader.keys.length > 0) return { waitMs: REREAD_MS };
      if (reader.keys.length === 0) reader.keys = unread.splice(-keysPerRead);
      reader.isConfirming = reader.keys.length === 0;
      if (reader.isConfirming) reader.keys = [...reader.doubted].filter(isUnconfirmed).slice(0, keysPerRead);
      return reader.keys.length === 0 ? null : readOf(reader.keys);
    },
    observe(operation) {
      const { f, type, final, process, result, endTime } = operation;
      check.replay(operation);
      const reader = final ? readers.get(process) : undefined;
      if (reader === undefined) return;
      reader.mustPause = f !== 'dequeue' || result === null;
      // An element that has come out of a queue needs no confirmation.
      if (type !== 'ok' || f === 'dequeue') return;
      for (const key of reader.keys) {
        if (isOpen(key)) doubts.wasWrong(key);
        else if (reader.isConfirming) doubts.wasRight(key, endTime / 1e6);
        reader.doubted.delete(key);
        if (doubts.has(key)) reader.doubted.add(key);
      }
    },
  };
}
