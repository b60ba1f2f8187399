import { printable } from './event.ts';
import type { RawEvent } from './event.ts';
import { EdnSplitter } from './edn-scan.ts';
import type { MapSyntax } from './edn-scan.ts';
import { LineSplitter } from './lines.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';

const JSON_OBJECTS: MapSyntax = {
  code: 'INVALID_JSON',
  expected: 'a JSON object for each event, such as {"process":0,"type":"invoke","f":"read"}',
};

/** JSON Lines: one event per line; empty lines are skipped. */
export function jsonLinesParser(emit: (event: RawEvent) => void, limit: number): TextParser {
  return new LineSplitter((text, line) => {
    if (text.trim() !== '') emit(readJson(text, { line, column: 1 }));
  }, limit);
}

/** JSON objects over any number of lines: in one array, or one after another. */
export function jsonParser(emit: (event: RawEvent) => void, limit: number): TextParser {
  return new EdnSplitter((text, start) => emit(readJson(text, start)), limit, JSON_OBJECTS);
}

/** The position that V8 appends to some of its messages. It counts from the start of the event, not of the file. */
const POSITION = /(?: in JSON)? at position (\d+).*$/;

/** @param start the position at which `text` begins. */
function readJson(text: string, start: Place): RawEvent {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    const { message } = cause as SyntaxError;
    const place = placeAfter(start, text, Number(POSITION.exec(message)?.[1] ?? 0));
    const found = `a syntax error: ${printable(message.replace(POSITION, ''))}`;
    throw new HistoryTextError('INVALID_JSON', place, 'an event in JSON', found, { cause });
  }
  const { line } = start;
  const locate = (field?: string): Place => placeAfter(start, text, offsetOf(text, field));
  const time = (value as { readonly time?: unknown } | null)?.time;
  if (typeof time !== 'number' || Math.abs(time) <= Number.MAX_SAFE_INTEGER) return { line, value, locate };
  const exactTime = [...text.matchAll(/"time"\s*:\s*(\d+)[\s,}]/g)].find(
    ([, digits]) => Number(digits) === time,
  );
  return { line, value, locate, exactTime: exactTime?.[1] };
}

/** The offset of a field's value. If the name is missing or occurs several times, the offset of the event. */
function offsetOf(text: string, field: string | undefined): number {
  const [only, other] = field === undefined ? [] : text.matchAll(new RegExp(`"${field}"\\s*:\\s*`, 'g'));
  return only === undefined || other !== undefined ? text.search(/\S/) : only.index + only[0].length;
}
