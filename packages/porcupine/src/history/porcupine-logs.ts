import { readEdnValue } from './edn-read.ts';
import type { Edn } from './edn-read.ts';
import { cut, problem } from './event.ts';
import type { RawEvent } from './event.ts';
import { ednParser, toFields } from './jepsen.ts';
import type { RawFields } from './jepsen.ts';
import { LineSplitter } from './lines.ts';
import type { TextParser } from './lines.ts';
import { HistoryTextError } from './place.ts';

/**
 * Parses the logs of the key-value labs that Porcupine is tested with. Each line is an EDN map, such as `{:process 0,
 * :type :invoke, :f :get, :key "0", :value nil}`. In these logs, a read of an absent key returns the empty string.
 */
export function porcupineKvParser(emit: (event: RawEvent) => void, limit: number): TextParser {
  return ednParser(emit, limit, (fields) => {
    const event = toFields(fields);
    if (event['value'] === '') emptyText(event);
    return event;
  });
}

/** Translates operations on the empty string, which these logs use for an absent key. */
function emptyText(event: RawFields): void {
  event['value'] = null;
  if (event['f'] === 'put') event['f'] = 'delete';
  if (event['f'] !== 'append') return;
  // An append of the empty string changes nothing and reveals nothing, so it becomes a read with an unknown result.
  event['f'] = 'get';
  if (event['type'] === 'ok') event['type'] = 'info';
}

/**
 * Returns a function that refuses an empty string in EDN that begins like one of these logs: with a `get`, `put` or
 * `append` that has a string as its key, and no time.
 */
export function watchForEmptyText(): (event: RawFields, raw: Pick<RawEvent, 'line' | 'locate'>) => void {
  let isAmbiguous: boolean | undefined;
  return ({ process, type, f, key, value, time }, raw) => {
    if (process === 'nemesis') return;
    isAmbiguous ??=
      (f === 'get' || f === 'put' || f === 'append') && typeof key === 'string' && time === undefined;
    if (!isAmbiguous || value !== '' || type !== (f === 'get' ? 'ok' : 'invoke')) return;
    const found = `"", which is a value in the format edn, but a missing key in the format porcupine-kv`;
    throw problem(raw, 'UNKNOWN_FORMAT', askForFormat('edn', 'porcupine-kv'), found, 'value');
  };
}

const FAILED_CAS = /(?<=\bjepsen\.util\s+-\s+\d+\s+):fail\s+:cas\s+\[[^\]]*\]\s*$/;

/** Refuses a line of a log that {@link porcupineEtcdParser} would read differently from Jepsen. */
export function refuseFailedCas(text: string, line: number): void {
  const at = text.includes(':fail') ? text.search(FAILED_CAS) : -1;
  if (at < 0) return;
  const expected = askForFormat('jepsen-log', 'porcupine-etcd');
  const found =
    'a failed cas, which did not happen in the format jepsen-log, but found another value in the format porcupine-etcd';
  throw new HistoryTextError('UNKNOWN_FORMAT', { line, column: at + 1 }, expected, found);
}

function askForFormat(one: string, other: string): string {
  return `--format ${one} or --format ${other} (in a program, the option "format"), because the file fits both`;
}

const LOG_LINE = /\bjepsen\.util\s+-\s+/g;
const OPERATION = /(:?[\w-]+)\s+:([\w-]+)\s+:([\w-]+)(?:\s+|$)/y;

/**
 * Parses the logs of Jepsen's etcd tests that Porcupine is tested with. An operation looks like `INFO  jepsen.util - 0
 * :invoke :cas [1 2]`, and all other lines are skipped. In these logs, a failed compare-and-set is one that found a
 * different value than it expected.
 */
export function porcupineEtcdParser(emit: (event: RawEvent) => void, limit: number): TextParser {
  return new LineSplitter((text, line) => {
    LOG_LINE.lastIndex = 0;
    if (LOG_LINE.test(text)) emit(readLogLine(text, line, LOG_LINE.lastIndex));
  }, limit);
}

function readLogLine(text: string, line: number, from: number): RawEvent {
  OPERATION.lastIndex = from;
  const [, process = '', type, f] = OPERATION.exec(text) ?? [];
  if (f === undefined) {
    const expected = 'an operation such as 0 :invoke :read nil';
    const found = from < text.length ? cut(text.slice(from)) : 'the end of the line';
    throw new HistoryTextError('INVALID_LOG_LINE', { line, column: from + 1 }, expected, found);
  }
  const at = OPERATION.lastIndex;
  const places: Readonly<Record<string, number>> = {
    process: from,
    type: text.indexOf(`:${type}`, from),
    f: text.lastIndexOf(`:${f}`, at),
    value: at,
  };
  return {
    line,
    locate: (field = 'process') => ({ line, column: (places[field] ?? from) + 1 }),
    value: {
      process: /^\d+$/.test(process) ? Number(process) : process.replace(':', ''),
      f,
      ...readAnswer(type, f, readLogValue(text, line, at)),
    },
  };
}

function readLogValue(text: string, line: number, at: number): Edn {
  const rest = text.slice(at);
  return rest.trim() === '' ? null : readEdnValue(rest, { line, column: at + 1 });
}

function readAnswer(type: string | undefined, f: string, value: Edn): RawFields {
  if (f !== 'cas') return { type, value };
  if (type === 'ok') return { type, value: true };
  return type === 'fail' && Array.isArray(value) ? { type: 'ok', value: false } : { type, value };
}
