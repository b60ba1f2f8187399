import type { KeyValue } from '../../keys/key-value.ts';
import type { KeyEvent } from '../../keys/watch.ts';
import { describe } from './printer.ts';
import { describeBytes, inLine } from '../../text/safe-text.ts';

/** A key and its value in a line, with a tab between them. */
export function keyLine({ keyBytes, value }: KeyValue): string {
  return `${inLine(keyBytes)}\t${inLine(value)}`;
}

/** A key with its value, revisions and lease, for JSON output. */
export function describeKey(item: KeyValue): object {
  return { ...describeBytes('key', item.keyBytes), ...describe(item), lease: item.lease };
}

/**
 * Formats a change as one line: the revision, put or delete, the key, the value and, optionally, the previous value.
 */
export function eventLine({ type, revision, keyBytes, value, previous }: KeyEvent, all: boolean): string {
  const cells = [String(revision), type, inLine(keyBytes)];
  if (type === 'put' || all) cells.push(inLine(value));
  if (all) cells.push(previous === null ? '' : inLine(previous.value));
  return cells.join('\t');
}

export function describeEvent(event: KeyEvent, all: boolean): object {
  const { type, keyBytes, previous, revision } = event;
  const now = type === 'put' ? describeKey(event) : { ...describeBytes('key', keyBytes), revision };
  return { type, ...now, ...(all ? { previous: previous === null ? null : describeKey(previous) } : {}) };
}
