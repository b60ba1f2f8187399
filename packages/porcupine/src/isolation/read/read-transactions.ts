import { EventReader, readEventStream, TEXT_OPTIONS } from '../../history/event-reader.ts';
import type { TextOptions } from '../../history/event-reader.ts';
import type { TransactionHistory } from '../transaction-history.ts';
import { TransactionRecorder, TRANSACTION_OPTIONS } from './transaction-recorder.ts';
import type { TransactionOptions } from './transaction-recorder.ts';
import { refuseUnknownOptions, pickOptions } from '../../unknown-options.ts';

/**
 * Reads transactions from events that are objects already.
 *
 * @throws {HistoryError} whose `line` is the position in the sequence, from 1.
 */
export function readTransactions(events: Iterable<unknown>, options: TransactionOptions): TransactionHistory {
  const recorder = new TransactionRecorder(options);
  for (const event of events) recorder.add(event);
  return recorder.end();
}

/**
 * Reads transactions from a text in JSON, EDN or another {@link HistoryFormat}.
 *
 * @throws {HistoryError} naming the line and what was expected there.
 */
export function parseTransactions(
  text: string,
  options: TransactionOptions & TextOptions,
): TransactionHistory {
  refuseUnknownOptions('parseTransactions', options, { ...TRANSACTION_OPTIONS, ...TEXT_OPTIONS });
  const recorder = new TransactionRecorder(pickOptions(options, TRANSACTION_OPTIONS));
  const reader = new EventReader((event) => recorder.addRaw(event), options);
  reader.write(text);
  const format = reader.end();
  return { ...recorder.end(), ...format };
}

/**
 * Reads transactions from a stream of bytes in UTF-8 or UTF-16, which may be compressed with gzip. It holds the text of
 * at most one event in memory.
 *
 * @throws {HistoryError} naming the line and what was expected there.
 */
export async function readTransactionStream(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  options: TransactionOptions & TextOptions,
): Promise<TransactionHistory> {
  refuseUnknownOptions('readTransactionStream', options, { ...TRANSACTION_OPTIONS, ...TEXT_OPTIONS });
  const recorder = new TransactionRecorder(pickOptions(options, TRANSACTION_OPTIONS));
  const format = await readEventStream(chunks, (event) => recorder.addRaw(event), options);
  return { ...recorder.end(), ...format };
}
