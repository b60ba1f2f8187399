import { readEdnValue } from './edn-read.ts';
import type { Edn } from './edn-read.ts';
import { cut } from './event.ts';
import type { RawEvent } from './event.ts';
import { IndependentKeys } from './independent.ts';
import { toOperation } from './jepsen.ts';
import { LineSplitter } from './lines.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError } from './place.ts';

/** The prefix of an operation in `jepsen.log`. The logger and the separator depend on the release of Jepsen. */
const LOGGED = /\bjepsen\.(?:util|print)(?::|\s+-)?\s+(?=(?:\d+|:?nemesis)\s+:\w)/g;
const OPERATION = /\s*(\d+|:?nemesis)\s+:([\w-]+)\s+:?([\w./*+!?<>=-]+)[ \t]*/y;
/**
 * Lines that are meant as operations, even if they are malformed or in another format. Skipping one as a part of an error
 * could change the verdict.
 */
const LIKE_OPERATION = [
  /^\s*(?:\d+|:?nemesis)\s+:\w/,
  /:(?:invoke|ok|fail|info)\s+:/,
  /(?:^|[\s,])(?:\d+|:?nemesis)[\s,]+(?:invoke|ok|fail|info)[\s,]/,
  /\btype["']?[\s:=]+["']?(?:invoke|ok|fail|info)\b/,
];

/**
 * Parses Jepsen's `history.txt`, whose lines look like `0 :invoke :write 1`. The fields are separated by tabs, and an
 * error may follow as the last field. Jepsen prints an error without escapes, so it may continue on the next lines.
 */
export function jepsenTextParser(
  emit: (event: RawEvent) => void,
  limit: number,
  isKeyless = false,
): TextParser {
  const independent = new IndependentKeys({ expected: EXPECTED, isKeyless });
  let last = '';
  return new LineSplitter((text, line) => {
    if (text.trim() === '') return;
    if (!LIKE_OPERATION.some((pattern) => pattern.test(text)) && hasError(last)) return;
    last = text;
    emit(readLine(text, line, 0, independent));
  }, limit);
}

/** Whether the line of an operation has a field after its value. */
function hasError(text: string): boolean {
  OPERATION.lastIndex = 0;
  return OPERATION.test(text) && text.includes('\t', OPERATION.lastIndex);
}

/**
 * Parses `jepsen.log`, which has the same operations as `history.txt` among other log messages. The other messages are
 * skipped.
 *
 * @param inspect sees the line of each operation, and may refuse it.
 */
export function jepsenLogParser(
  emit: (event: RawEvent) => void,
  limit: number,
  isKeyless = false,
  inspect?: (text: string, line: number) => void,
): TextParser {
  const independent = new IndependentKeys({ expected: EXPECTED, isKeyless });
  return new LineSplitter((text, line) => {
    LOGGED.lastIndex = 0;
    if (!LOGGED.test(text)) return;
    inspect?.(text, line);
    emit(readLine(text, line, LOGGED.lastIndex, independent));
  }, limit);
}

const EXPECTED = 'the value to be [key value]';

function readLine(text: string, line: number, from: number, independent: IndependentKeys): RawEvent {
  OPERATION.lastIndex = from;
  const [, process = '', type = '', f] = OPERATION.exec(text) ?? [];
  if (f === undefined) {
    const expected = 'an operation such as 0 :invoke :read nil';
    throw new HistoryTextError(
      'INVALID_LOG_LINE',
      { line, column: from + 1 },
      expected,
      cut(text.slice(from)),
    );
  }
  const at = OPERATION.lastIndex;
  const places: Readonly<Record<string, number>> = {
    process: text.indexOf(process, from),
    type: text.indexOf(`:${type}`, from),
    f: text.lastIndexOf(f, at),
    value: at,
  };
  const locate = (field = 'process') => ({ line, column: (places[field] ?? from) + 1 });
  const isNemesis = process.endsWith('nemesis');
  // A failed operation may have free-form error text in place of its value.
  const isTold = !isNemesis && type !== 'fail' && type !== 'info';
  const event = {
    process: isNemesis ? 'nemesis' : Number(process),
    type,
    f,
    value: isTold ? readValue(text, line, at) : text.slice(at).trim(),
    ...(type === 'fail' ? { error: text.slice(Math.max(at, text.indexOf('\t', at))).trim() } : {}),
  };
  return { line, locate, value: toOperation(event, independent, { line, locate }) };
}

/** The value ends at the next tab, since Clojure escapes tabs inside a value. */
function readValue(text: string, line: number, at: number): Edn {
  const end = text.indexOf('\t', at);
  const value = text.slice(at, end < 0 ? undefined : end);
  return value.trim() === '' ? null : readEdnValue(value, { line, column: at + 1 });
}
