import type { Findings } from '../../checkers/findings.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import { recordsOf, type LogRecord, type Offset } from './offsets.ts';

/** A message whose offset an acknowledgement or a poll has shown. */
export interface Entry {
  readonly offset: bigint;
  /** As JSON. */
  readonly message: string;
  readonly shownBy: CompletedOperation;
  isPolled: boolean;
}

/** What all operations together tell about the log of one key. */
export class KnownLog {
  readonly key: string;
  /** By message. */
  readonly sends = new Map<string, CompletedOperation>();
  readonly #byOffset = new Map<bigint, Entry>();
  readonly #byMessage = new Map<string, Entry>();
  readonly #reported = new Set<string>();

  constructor(key: string) {
    this.key = key;
  }

  get entries(): Entry[] {
    return [...this.#byOffset.values()];
  }

  /**
   * A known message with an offset of at least `from` and below `to`. Offsets may have gaps, so only such a message
   * proves a skip.
   */
  between(from: bigint, to: bigint): Entry | undefined {
    return from < to ? this.entries.find(({ offset }) => offset >= from && offset < to) : undefined;
  }

  /** Adds a record, and reports a violation if it contradicts another record or its send. */
  add([place, value]: LogRecord, operation: CompletedOperation, findings: Findings): void {
    const [offset, message] = [BigInt(place), JSON.stringify(value)];
    const entry = { offset, message, shownBy: operation, isPolled: false };
    const atOffset = this.#byOffset.get(offset) ?? entry;
    const ofMessage = this.#byMessage.get(message) ?? entry;
    this.#byOffset.set(offset, atOffset);
    this.#byMessage.set(message, ofMessage);
    atOffset.isPolled ||= operation.f === 'poll';
    const report = (kind: string, what: string, other = operation): void => {
      if (this.#reported.size === this.#reported.add(what).size) return;
      const operations = [...new Set([other.index, operation.index])];
      findings.violation(kind, { sentence: `in key ${this.key}, ${what}.`, key: this.key, operations });
    };
    const send = this.sends.get(message);
    if (atOffset.message !== message)
      report(
        'inconsistent',
        `the messages ${atOffset.message} and ${message} both have the offset ${offset}`,
        atOffset.shownBy,
      );
    else if (ofMessage.offset !== offset)
      report(
        'duplicated',
        `the message ${message} has both the offsets ${ofMessage.offset} and ${offset}`,
        ofMessage.shownBy,
      );
    else if (send === undefined || send.index > operation.endIndex)
      report('unexpected', `a poll returned the message ${message}, which had not been sent`, send);
    else if (send.type === 'fail')
      report('unexpected', `a poll returned the message ${message}, whose send had failed`, send);
  }
}

/** By key. Contradictions go to `findings`. */
export function knownLogs(
  operations: readonly CompletedOperation[],
  findings: Findings,
): Map<string, KnownLog> {
  const logs = new Map<string, KnownLog>();
  const logOf = (key: string): KnownLog =>
    logs.get(key) ?? (logs.set(key, new KnownLog(key)).get(key) as KnownLog);
  for (const send of operations)
    if (send.f === 'send') logOf(send.key).sends.set(JSON.stringify(send.value), send);
  for (const operation of operations) {
    const { f, type, key, value, result } = operation;
    if (f === 'send' && type === 'ok') logOf(key).add([result as Offset, value], operation, findings);
    for (const [name, records] of f === 'poll' ? recordsOf(operation) : [])
      for (const record of records) logOf(name).add(record, operation, findings);
  }
  return logs;
}
