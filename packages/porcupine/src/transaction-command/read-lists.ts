import { HistoryError } from '../errors.ts';
import { readEventStream } from '../history/event-reader.ts';
import type { RawEvent } from '../history/event.ts';
import { Collector } from '../history/history.ts';
import type { History, ReadOptions } from '../history/history.ts';
import { beginsWithStep, TransactionRecorder } from '../isolation/read/transaction-recorder.ts';
import type { TransactionHistory } from '../isolation/transaction-history.ts';
import { listAppend } from '../models/list-append/model.ts';

/**
 * Reads a `list-append` history as single operations if possible, and otherwise as transactions. Standard input can be
 * read only once, so each event goes to both readers until one of them refuses it.
 *
 * @throws {HistoryError} if both readers refuse the history.
 */
export async function readLists(
  chunks: AsyncIterable<Uint8Array>,
  options: ReadOptions,
): Promise<History<unknown, unknown> | TransactionHistory> {
  let operations: Collector<unknown, unknown> | undefined = new Collector<unknown, unknown>(
    listAppend,
    options,
  );
  let transactions: TransactionRecorder | undefined = new TransactionRecorder({ model: 'list-append' });
  let refusal: HistoryError | undefined;
  let hasBegun = false;

  const add = (raw: RawEvent): void => {
    if (operations === undefined) return transactions!.addRaw(raw);
    const { process, f, value } = (raw.value ?? {}) as Record<string, unknown>;
    if (!hasBegun && process !== 'nemesis') {
      hasBegun = true;
      if (f !== 'txn' && !beginsWithStep(value)) transactions = undefined;
    }
    try {
      transactions?.addRaw(raw);
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      [transactions, refusal] = [undefined, error];
    }
    try {
      operations.add(raw);
    } catch (error) {
      if (!(error instanceof HistoryError)) throw error;
      // An earlier error of the transaction reader, such as a value appended twice, matters only if the history does
      // consist of transactions.
      const isSeveral = beginsWithStep(value) && (value as unknown[]).length > 1;
      if (transactions === undefined)
        throw isSeveral || refusal?.line === raw.line ? (refusal ?? error) : error;
      operations = undefined;
    }
  };

  const format = await readEventStream(chunks, add, options);
  return {
    ...((operations as Collector<unknown, unknown> | undefined)?.history() ?? transactions.end()),
    ...format,
  };
}
