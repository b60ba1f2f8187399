import type { KeyRecord } from '../machine/keys/record-page.ts';
import { offsetOf, type CapturedRecords, type RecordLocation } from '../machine/keys/record-pages.ts';

/** Copies a captured record into the form that a store accepts. */
export function recordOf(captured: CapturedRecords, location: RecordLocation): KeyRecord {
  const [page, offset] = [captured.pageAt(location), offsetOf(location)];
  return {
    ...page.historyAt(offset),
    keyLength: page.keyLengthAt(offset),
    keyAndValue: Uint8Array.from(Buffer.concat([page.peekKey(offset), page.valueAt(offset)])),
  };
}
