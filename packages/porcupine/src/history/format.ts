import { cut } from './event.ts';
import type { RawEvent } from './event.ts';
import { jepsenParser } from './jepsen.ts';
import { jepsenLogParser, jepsenTextParser } from './jepsen-text.ts';
import { jsonParser } from './json.ts';
import { jsonLinesParser } from './json-lines.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError, placeAfter } from './place.ts';
import { porcupineEtcdParser, porcupineKvParser } from './porcupine-logs.ts';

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
  const parserOf = (known: HistoryFormat): TextParser => PARSERS[known](emit, limit, isKeyless);
  return format === undefined ? new GuessingParser(parserOf) : parserOf(format);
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
  if (/\bjepsen\.util\s+-\s/.test(start)) return 'porcupine-etcd';
  if (/^\{\s*["}]/.test(start)) return guessJson(start, isEnough);
  if (/^\[\s*\{\s*["}]/.test(start)) return 'json';
  if (/^(?:[[(]\s*)?(?:#[^\s#{[("]*\s*)*\{\s*[:;#,]/.test(start)) {
    const first = /\{[^}]*\}/.exec(start)?.[0];
    if (first === undefined && !isEnough) return undefined;
    return isPorcupineKv(first ?? start) ? 'porcupine-kv' : 'edn';
  }
  if (!isEnough) return undefined;
  // Even if such a text is malformed, its parser gives the most helpful error.
  if (/^(?:\{|"|$)/.test(start)) return 'jsonl';
  if (/^(?:[[(]\s*(?:[\])#;]|$)|#)/.test(start)) return 'edn';
  if (/^(?:\d+|:?nemesis)[ \t]+:(?:invoke|ok|fail|info)\b/.test(start)) return 'jepsen-txt';
  if (/\bjepsen\.util:\s/.test(start) || LOG_HEAD.test(start)) return 'jepsen-log';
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

function isPorcupineKv(first: string): boolean {
  return /:f\s+:(?:get|put|append)\b/.test(first) && /:key\s+"/.test(first) && !/:time\b/.test(first);
}
