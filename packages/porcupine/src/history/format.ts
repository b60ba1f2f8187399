import { cut } from './event.ts';
import type { RawEvent } from './event.ts';
import { jepsenParser } from './jepsen.ts';
import { jepsenLogParser, jepsenTextParser } from './jepsen-text.ts';
import { jsonLinesParser, jsonParser } from './json.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import {
  porcupineEtcdParser,
  porcupineKvParser,
  refuseFailedCas,
  watchForEmptyText,
} from './porcupine-logs.ts';

const PARSERS = {
  jsonl: jsonLinesParser,
  edn: jepsenParser,
  'porcupine-kv': porcupineKvParser,
  'porcupine-etcd': porcupineEtcdParser,
  json: jsonParser,
  'jepsen-txt': jepsenTextParser,
  'jepsen-log': jepsenLogParser,
} as const;

/**
 * The parsers for a format that was detected. Porcupine's logs look like Jepsen's files but mean something else, so
 * they are never detected. These parsers refuse the first event whose meaning depends on the difference.
 */
const DETECTED_PARSERS: typeof PARSERS = {
  ...PARSERS,
  edn: (emit, limit, isKeyless) => jepsenParser(emit, limit, isKeyless, watchForEmptyText()),
  'jepsen-log': (emit, limit, isKeyless) => jepsenLogParser(emit, limit, isKeyless, refuseFailedCas),
};

/**
 * The format of a history:
 * - `jsonl`: one JSON object per line
 * - `json`: JSON objects over any number of lines, with or without an enclosing array
 * - `edn`: Jepsen's `history.edn`
 * - `jepsen-txt` and `jepsen-log`: Jepsen's `history.txt` and `jepsen.log`
 * - `porcupine-kv` and `porcupine-etcd`: the logs with which Go's Porcupine is tested
 */
export type HistoryFormat = keyof typeof PARSERS;

export const HISTORY_FORMATS = Object.keys(PARSERS) as readonly HistoryFormat[];

/** The maximum number of characters that are examined to detect the format. */
const HEAD = 65_536;

/** A parser for the given format, or one that detects the format. */
export function historyParser(
  format: HistoryFormat | undefined,
  emit: (event: RawEvent) => void,
  limit: number,
  isKeyless = false,
): TextParser & { readonly format?: HistoryFormat | undefined } {
  if (format !== undefined) return PARSERS[format](emit, limit, isKeyless);
  return new GuessingParser((detected) => DETECTED_PARSERS[detected](emit, limit, isKeyless));
}

/** Buffers the text until there is enough to detect its format. */
class GuessingParser implements TextParser {
  format: HistoryFormat | undefined;
  readonly #parserOf: (format: HistoryFormat) => TextParser;
  #head = '';
  #parser: TextParser | undefined;

  constructor(parserOf: (format: HistoryFormat) => TextParser) {
    this.#parserOf = parserOf;
  }

  write(text: string): void {
    if (this.#parser !== undefined) return this.#parser.write(text);
    this.#head += text;
    this.#begin(this.#head.length >= HEAD);
  }

  end(): void {
    if (this.#parser === undefined) this.#begin(true);
    this.#parser?.end();
  }

  #begin(isEnough: boolean): void {
    const format = guessFormat(this.#head, isEnough);
    if (format === undefined) return;
    this.format = format;
    this.#parser = this.#parserOf(format);
    this.#parser.write(this.#head);
    this.#head = '';
  }
}

const BLANKS = /^(?:[\s,]|;[^\n]*)*/;

/**
 * Detects the format from the start of a text. Returns `undefined` if more text is needed.
 *
 * @throws {HistoryTextError} if `isEnough` is set and the text matches no format.
 */
function guessFormat(head: string, isEnough: boolean): HistoryFormat | undefined {
  const text = head.slice(0, HEAD);
  const at = BLANKS.exec(text)?.[0].length ?? 0;
  const start = text.slice(at);
  if (/^\{\s*["}]/.test(start)) return guessJson(start, isEnough);
  if (/^\[\s*\{\s*["}]/.test(start)) return 'json';
  if (/^(?:[[(]\s*)?(?:#[^\s#{[("]*\s*)*\{\s*[:;#,]/.test(start)) return 'edn';
  if (!isEnough) return undefined;
  // Even if such a text is malformed, its parser gives the most helpful error.
  if (/^(?:\{|"|$)/.test(start)) return 'jsonl';
  if (/^(?:[[(]\s*(?:[\])#;]|$)|#)/.test(start)) return 'edn';
  if (/^(?:\d+|:?nemesis)[ \t]+:(?:invoke|ok|fail|info)\b/.test(start)) return 'jepsen-txt';
  if (/\bjepsen\.(?:util|print):?\s/.test(start) || LOG_HEAD.test(start)) return 'jepsen-log';
  throw new HistoryTextError(
    'UNKNOWN_FORMAT',
    placeAfter({ line: 1, column: 1 }, text, at),
    `a history in one of the formats ${HISTORY_FORMATS.join(', ')}`,
    cut(start),
  );
}

/**
 * Matches the start of any line of `jepsen.log`. It is needed because the first operation may come much later in the
 * file.
 */
const LOG_HEAD = /^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d[^\t\n]*\t[A-Z]+\t\[/;

/** An object that continues on the next line, or is followed by a comma, cannot be JSON Lines. */
function guessJson(start: string, isEnough: boolean): HistoryFormat | undefined {
  const end = start.indexOf('\n');
  if (end < 0) return isEnough ? 'jsonl' : undefined;
  return /[{[:,]\s*$/.test(start.slice(0, end)) ? 'json' : 'jsonl';
}
