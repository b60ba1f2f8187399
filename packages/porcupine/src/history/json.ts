import { cut } from './event.ts';
import type { RawEvent } from './event.ts';
import { EdnSplitter } from './edn-scan.ts';
import type { MapSyntax } from './edn-scan.ts';
import { findJsonFault, locateInJson } from './json-scan.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import type { Place } from './place.ts';

const JSON_OBJECTS: MapSyntax = {
  code: 'INVALID_JSON',
  expected: 'a JSON object for each event, such as {"process":0,"type":"invoke","f":"read"}',
};

/** JSON objects over any number of lines: in one array, or one after another. */
export function jsonParser(emit: (event: RawEvent) => void, limit: number): TextParser {
  const onObject = (text: string, start: Place): void =>
    emit({
      line: start.line,
      value: parseJson(text, start),
      locate: (field) => placeAfter(start, text, locateInJson(text, field)),
    });
  return new EdnSplitter(onObject, limit, JSON_OBJECTS);
}

/**
 * Parses a piece of the history as JSON.
 *
 * @param start the position at which `text` begins.
 * @throws {HistoryTextError} with the position at which the text stops being valid JSON.
 */
export function parseJson(text: string, start: Place): unknown {
  try {
    return JSON.parse(text);
  } catch (cause) {
    const { at, expected } = findJsonFault(text);
    const found = at < text.length ? cut(text.slice(at)) : 'the end of the line';
    throw new HistoryTextError('INVALID_JSON', placeAfter(start, text, at), expected, found, { cause });
  }
}
