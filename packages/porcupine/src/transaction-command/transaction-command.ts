import { HeapWatch } from '../heap-watch.ts';
import { type TextOptions, TEXT_OPTIONS } from '../history/event-reader.ts';
import { printable } from '../history/event.ts';
import { checkBankStream } from '../invariants/check-bank.ts';
import { checkLongFork } from '../invariants/check-long-fork.ts';
import type { InvariantResult } from '../invariants/invariant-result.ts';
import { checkIsolation } from '../isolation/check-isolation.ts';
import type { IsolationLevel } from '../isolation/levels.ts';
import { readTransactionStream } from '../isolation/read/read-transactions.ts';
import type { IsolationResult } from '../isolation/result.ts';
import type { TransactionHistory } from '../isolation/transaction-history.ts';
import { MemoryExhausted } from '../memory-exhausted.ts';
import { renderIsolationPicture } from '../picture/render.ts';
import type { Verdict } from '../result.ts';
import type { TransactionCheck } from './choose-check.ts';
import { describeInvariant } from './invariant-text.ts';
import { describeIsolation } from './isolation-text.ts';
import { pickOptions } from '../unknown-options.ts';

/** The input and output of a `check` command, for every kind of check. */
export interface CommandIo {
  /** Opens the history. Reading it must throw once `signal` is aborted. */
  readonly open: () => AsyncIterable<Uint8Array>;
  readonly reading: TextOptions;
  /** Returns the error to throw if the history cannot be read. */
  readonly readError: (cause: unknown) => unknown;
  /** Undefined if no picture was requested. */
  readonly picture: { readonly title?: string; readonly write: (html: string) => Promise<void> } | undefined;
  readonly signal: AbortSignal;
  /** Restores the default behaviour of Ctrl-C. It is called before a check that does not yield to the event loop. */
  readonly releaseInterrupt: () => void;
  /** The flags for search limits that the user passed. A check of transactions reports that they have no effect. */
  readonly givenLimits: readonly string[];
}

/** The result of a check of transactions, ready to be printed. It contains no control characters except line ends. */
export interface TransactionReport {
  readonly verdict: Verdict;
  /** The text that is printed after the verdict and a colon. */
  readonly text: string;
  readonly json: string;
}

/**
 * Reads, checks and draws a history of transactions, for `porcupine check` and `seaworthy-chaos check`. Resolves with
 * undefined if the command is interrupted while reading.
 *
 * @internal
 */
export async function runTransactionCommand(
  check: TransactionCheck,
  io: CommandIo,
): Promise<TransactionReport | undefined> {
  return checkTransactions(check, io).catch(reportFullHeap);
}

async function checkTransactions(
  check: TransactionCheck,
  io: CommandIo,
): Promise<TransactionReport | undefined> {
  const reading = pickOptions(io.reading, TEXT_OPTIONS);
  if ('isolation' in check) {
    const { isolation, ...options } = check;
    const history = await readOrStop(io, (chunks) =>
      readTransactionStream(chunks, { ...reading, ...options }),
    );
    return history && reportIsolation(history, isolation, io);
  }
  const result = await readOrStop(io, async (chunks) => {
    if (check.model === 'bank') {
      const { model: _model, ...options } = check;
      return checkBankStream(chunks, { ...reading, ...options });
    }
    const history = await readTransactionStream(chunks, { ...reading, model: 'rw-register' });
    io.releaseInterrupt();
    return checkLongFork(history);
  });
  return result && report(result, describeInvariant(result), io);
}

/**
 * Returns the report for a history that does not fit into the heap. Rethrows any other error.
 *
 * @internal
 */
export function reportFullHeap(error: unknown): TransactionReport {
  if (!(error instanceof MemoryExhausted)) throw error;
  const text =
    'the history does not fit into the heap; raise the heap limit with NODE_OPTIONS=--max-old-space-size=MB';
  const json = JSON.stringify({ verdict: 'unknown', reason: 'memory', advice: [text] }, null, 2);
  return { verdict: 'unknown', text, json };
}

async function* whileHeapHasRoom(
  chunks: AsyncIterable<Uint8Array>,
  reserve: () => number,
): AsyncGenerator<Uint8Array> {
  const heap = new HeapWatch();
  for await (const chunk of chunks) {
    if (heap.isFull(reserve())) throw new MemoryExhausted();
    yield chunk;
  }
}

/**
 * Reads the history with `read`. Returns `undefined` if the command is interrupted in the meantime.
 *
 * @param reserve returns the bytes of heap that the check will need for the events read so far.
 * @throws {MemoryExhausted} if the heap is full. {@link reportFullHeap} turns this error into a report.
 * @internal
 */
export async function readOrStop<T>(
  { open, readError, signal }: CommandIo,
  read: (chunks: AsyncIterable<Uint8Array>) => Promise<T>,
  reserve: () => number = () => 0,
): Promise<T | undefined> {
  try {
    return await read(whileHeapHasRoom(open(), reserve));
  } catch (cause) {
    if (signal.aborted) return undefined;
    throw cause instanceof MemoryExhausted ? cause : readError(cause);
  }
}

export async function reportIsolation(
  history: TransactionHistory,
  isolation: IsolationLevel,
  io: CommandIo,
): Promise<TransactionReport | undefined> {
  if (io.signal.aborted) return undefined;
  io.releaseInterrupt();
  const result = checkIsolation(history, isolation);
  if (io.picture !== undefined) {
    const { title, write } = io.picture;
    await write(renderIsolationPicture(history, result, title === undefined ? {} : { title }));
  }
  return report(result, describeIsolation(result), io);
}

function report(
  result: IsolationResult | InvariantResult,
  lines: readonly string[],
  { givenLimits }: CommandIo,
): TransactionReport {
  const advice = givenLimits.map(
    (flag) =>
      `${flag} has no effect: transactions are checked without a search, so no limit can change the verdict.`,
  );
  const json = JSON.stringify(
    { ...result, ...(advice.length > 0 ? { advice } : {}) },
    (_name, value: unknown) => (typeof value === 'bigint' ? String(value) : value),
    2,
  );
  return {
    verdict: result.verdict,
    text: [...lines, ...(advice.length > 0 ? ['', ...advice] : [])].map(printable).join('\n'),
    // JSON.stringify leaves the control characters above U+001F as they are.
    json: json.replace(/[\u007f-\u009f]/g, printable),
  };
}
