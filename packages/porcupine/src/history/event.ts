import { HistoryError } from '../errors.ts';
import type { HistoryErrorCode } from '../errors.ts';
import { HistoryTextError } from './place.ts';
import type { Place } from './place.ts';

export type EventType = 'invoke' | 'ok' | 'fail' | 'info';

/** A value that should be an event, before it is validated. */
export interface RawEvent {
  /** The event's line in the text, or its position in the sequence of events. Both count from 1. */
  readonly line: number;
  readonly value: unknown;
  /**
   * Returns the position of a field in the text, or the position of the event if there is no such field. Missing if the
   * event did not come from text.
   */
  readonly locate?: (field?: string) => Place;
  /** The digits of the event's time, if the parser had to round the number in `value`. */
  readonly exactTime?: string | undefined;
}

/** One event of a history, validated. Fields this package does not know are in {@link HistoryEvent.fields}. */
export interface HistoryEvent {
  /** The event's line in the text, or its position in the array of events. Both count from 1. */
  readonly line: number;
  readonly index: number;
  /**
   * Monotonic nanoseconds since the start of the run, if recorded. It determines the order only with `order: 'time'`.
   * If the recorded times are too large for a number, as Unix times are, they count from the first event.
   */
  readonly time: number | undefined;
  readonly process: number | 'nemesis';
  readonly type: EventType;
  readonly f: string;
  /** All recorded fields, including `key` and `value`. */
  readonly fields: Readonly<Record<string, unknown>>;
  /** The position of a field in the text. Missing if the event did not come from text. */
  readonly locate?: (field?: string) => Place;
}

/** Validates the fields that all events have, whatever the model. */
export function readEvent(raw: RawEvent, position: number, clock: Clock): HistoryEvent {
  const { line, locate } = raw;
  const fields = readFields(raw);
  const event = {
    line,
    index: readIndex(fields, raw, position),
    time: clock.read(fields, raw),
    process: readProcess(fields, raw),
    type: readType(fields, raw),
    f: readName(fields, raw),
    fields,
    ...(locate === undefined ? {} : { locate }),
  };
  if (event.process === 'nemesis') return event;
  refuseRounded(raw, 'key', fields.key);
  // The other fields of a `fail` or `info` event do not affect the verdict.
  if (event.type === 'invoke' || event.type === 'ok') {
    refuseRounded(raw, 'value', fields.value);
    if (fields.current !== undefined) refuseRounded(raw, 'current', fields.current);
    if (fields.owner !== undefined) refuseRounded(raw, 'owner', fields.owner);
  }
  return event;
}

export function readFields(raw: RawEvent): Record<string, unknown> {
  const { value } = raw;
  if (typeof value === 'object' && value !== null && !Array.isArray(value))
    return value as Record<string, unknown>;
  throw problem(raw, 'INVALID_EVENT', 'an event (a JSON object)', show(value));
}

/** For each error code, the field of the event that the error refers to. */
const FIELDS: Partial<Readonly<Record<HistoryErrorCode, string>>> = {
  UNKNOWN_TYPE: 'type',
  UNKNOWN_FUNCTION: 'f',
  INVALID_KEY: 'key',
  INVALID_VALUE: 'value',
  INDEX_ORDER: 'index',
  ALREADY_OPEN: 'process',
  NOT_OPEN: 'process',
};

/** An error about this event, or a field of it. */
export function problem(
  event: Pick<RawEvent, 'line' | 'locate'>,
  code: HistoryErrorCode,
  expected: string,
  found: string,
  field = FIELDS[code],
): HistoryError {
  if (event.locate === undefined) return new HistoryError(code, event.line, expected, found);
  return new HistoryTextError(code, event.locate(field), expected, found);
}

/** Formats a value for an error message, as truncated JSON. */
export function show(value: unknown): string {
  if (value === undefined) return 'nothing';
  if (typeof value === 'bigint') return cut(`${value}n`);
  try {
    return cut(JSON.stringify(value));
  } catch {
    // JSON.stringify can overflow the stack on a deeply nested value that JSON.parse accepted.
    return 'a value nested too deeply to show';
  }
}

/** Prepares text for an error message, so that it cannot send control sequences to a terminal. */
export function cut(text: string): string {
  return printable(text.length > 80 ? `${text.slice(0, 77)}...` : text);
}

/** The same text with escapes in place of control characters. */
export function printable(text: string): string {
  return text.replace(/\p{Cc}/gu, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`);
}

/** No real value is nested this deeply. */
const MAX_DEPTH = 200;

/**
 * Refuses numbers that JavaScript has rounded, since two different values could become equal and change the verdict.
 */
export function refuseRounded(raw: RawEvent, field: string, value: unknown, depth = 0): void {
  if (typeof value === 'object' && value !== null) {
    // The objects of a program were not parsed by the checker, and may be anything, even cyclic.
    const isParsed = raw.locate !== undefined;
    if (isParsed ? depth >= MAX_DEPTH : depth >= 3 || !Array.isArray(value)) return;
    for (const item of Array.isArray(value) ? value : Object.values(value))
      refuseRounded(raw, field, item, depth + 1);
  }
  if (!Number.isInteger(value) || Number.isSafeInteger(value)) return;
  const expected = `integers in "${field}" within ±(2^53 - 1); write larger ones as strings`;
  throw problem(raw, 'INVALID_VALUE', expected, show(value), field);
}

export function readIndex(fields: Record<string, unknown>, raw: RawEvent, position: number): number {
  const { index } = fields;
  // A recorder that numbers its events afterwards writes null or -1 as the index. It does the same for the time.
  if (index === undefined || index === null || index === -1) return position;
  if (typeof index === 'number' && Number.isSafeInteger(index) && index >= 0) return index;
  throw problem(raw, 'INVALID_EVENT', '"index" to be a non-negative integer', show(index), 'index');
}

/**
 * Reads the times of one history. A number holds nanoseconds since 1970 only to the nearest 256, which could make
 * events simultaneous that were not. If the first time is that large, all times therefore count from it.
 */
export class Clock {
  #origin: bigint | undefined;

  read(fields: Record<string, unknown>, raw: RawEvent): number | undefined {
    const time = raw.exactTime ?? fields.time;
    if (time === undefined || time === null || time === -1) return undefined;
    if (typeof time === 'number' && Math.abs(time) <= Number.MAX_SAFE_INTEGER)
      return time - Number((this.#origin ??= 0n));
    // The EDN reader gives a large integer as a string of digits.
    if (
      !(typeof time === 'string'
        ? /^-?\d{1,30}$/.test(time)
        : Number.isFinite(time) || typeof time === 'bigint')
    )
      throw problem(raw, 'INVALID_EVENT', '"time" to be a number of nanoseconds', show(time), 'time');
    const exact = BigInt(time as string | number | bigint);
    this.#origin ??= Number.isSafeInteger(Number(exact)) ? 0n : exact;
    return Number(exact - this.#origin);
  }

  /** Formats a result of {@link Clock.read} as the history has it. */
  show(time: number): string {
    return String(Number.isInteger(time) ? BigInt(time) + (this.#origin ?? 0n) : time);
  }
}

function readProcess(fields: Record<string, unknown>, raw: RawEvent): number | 'nemesis' {
  const { process } = fields;
  if (process === 'nemesis') return process;
  if (typeof process === 'number' && Number.isSafeInteger(process) && process >= 0) return process;
  const expected = '"process" to be a non-negative integer or "nemesis"';
  throw problem(raw, 'INVALID_EVENT', expected, show(process), 'process');
}

export function readType(fields: Record<string, unknown>, raw: RawEvent): EventType {
  const { type } = fields;
  if (type === 'invoke' || type === 'ok' || type === 'fail' || type === 'info') return type;
  throw problem(raw, 'UNKNOWN_TYPE', '"type" to be invoke, ok, fail or info', show(type));
}

function readName(fields: Record<string, unknown>, raw: RawEvent): string {
  const { f } = fields;
  if (typeof f === 'string' && f !== '') return f;
  throw problem(raw, 'INVALID_EVENT', '"f" to be the name of a function', show(f), 'f');
}
