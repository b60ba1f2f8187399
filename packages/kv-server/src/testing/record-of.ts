import type { KeyRecord } from '../machine/keys/record-page.ts';
import { placeOf, type CapturedRecords, type RecordLocation } from '../machine/keys/record-pages.ts';

/** A captured record as stores take it in. */
export function recordOf(captured: CapturedRecords, location: RecordLocation): KeyRecord {
  const [page, place] = [captured.pageAt(location), placeOf(location)];
  return { ...page.historyAt(place), keyLength: page.keyLengthAt(place), keyAndValue: page.contentAt(place) };
}
