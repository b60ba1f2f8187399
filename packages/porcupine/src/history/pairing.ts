import type { Operation } from '../operation.ts';
import { ClockOrder } from './clock-order.ts';
import type { EventOrder } from './clock-order.ts';
import { Clock, problem, readEvent, show } from './event.ts';
import type { EventType, HistoryEvent, RawEvent } from './event.ts';
import { IndependentKeys } from './independent.ts';
import type { HistoryCodec } from './history.ts';
import type { OptionNames } from '../unknown-options.ts';

/** A mutable operation, which is filled in when its completion is read. */
export type GrowingOperation<I, O> = { -readonly [K in keyof Operation<I, O>]: Operation<I, O>[K] };

/** The meaning of one event, after pairing. */
export type Recorded<I, O> = Pick<HistoryEvent, 'index' | 'time'> &
  (
    | { readonly type: 'nemesis'; readonly event: HistoryEvent }
    | { readonly type: EventType; readonly operation: GrowingOperation<I, O> }
  );

interface Open<I, O> {
  readonly invocation: HistoryEvent;
  readonly operation: GrowingOperation<I, O>;
}

/** Options for interpreting events. */
export interface PairingOptions {
  /**
   * Whether the order of events is given by their `lines` or by their `time`. By default, the order of the lines is
   * used, and a history is refused if its times contradict that order.
   */
  readonly order?: EventOrder;
  /** Whether a read that returns `nil` or `null` found an absent key, or has an unknown result. Default: `absent`. */
  readonly nil?: NilMeaning;
}

export const PAIRING_OPTIONS: OptionNames<PairingOptions> = { order: true, nil: true };

/** The possible meanings of a read that returns `nil`. */
export const NIL_MEANINGS = ['absent', 'unknown'] as const;
export type NilMeaning = (typeof NIL_MEANINGS)[number];

/** Pairs invocations with completions, and checks that the events are in a consistent order. */
export class Pairing<I, O> {
  readonly #codec: HistoryCodec<I, O>;
  readonly #options: PairingOptions;
  readonly #independent: IndependentKeys | undefined;
  readonly #clock = new Clock();
  readonly #order = new ClockOrder(this.#clock);
  readonly #open = new Map<number, Open<I, O>>();
  #position = 0;
  #lastIndex = -1;

  constructor(codec: HistoryCodec<I, O>, options: PairingOptions = {}) {
    this.#codec = codec;
    this.#options = options;
    const { separatesKeys = false, readsFlatCas = false } = codec;
    this.#independent = separatesKeys ? new IndependentKeys({ readsFlatCas }) : undefined;
  }

  /** Greater than the id of any operation so far. */
  get freeId(): number {
    return Math.max(this.#position, this.#lastIndex + 1);
  }

  /** @throws {HistoryError} */
  add(raw: RawEvent): Recorded<I, O> {
    const event = this.#read(raw);
    const { process, type, index, time } = event;
    if (process === 'nemesis') return { type: 'nemesis', event, index, time };
    const operation = type === 'invoke' ? this.#invoke(process, event) : this.#complete(process, event);
    return { type, operation, index, time };
  }

  #read(raw: RawEvent): HistoryEvent {
    const position = this.#position++;
    const read = readEvent(raw, Math.max(position, this.#lastIndex + 1), this.#clock);
    const event = this.#options.order === 'time' ? { ...read, index: this.#order.pointOf(read) } : read;
    if (this.#options.order !== 'time') this.#follow(event);
    if (this.#independent === undefined) return event;
    const fields = this.#independent.separate(event.fields, raw);
    return fields === event.fields ? event : { ...event, fields };
  }

  #follow(event: HistoryEvent): void {
    const { index, time, process } = event;
    if (index <= this.#lastIndex) {
      throw problem(event, 'INDEX_ORDER', `"index" to be greater than ${this.#lastIndex}`, String(index));
    }
    this.#lastIndex = index;
    if (time !== undefined && process !== 'nemesis' && this.#options.order === undefined)
      this.#order.follow(event, time, process);
  }

  #invoke(process: number, invocation: HistoryEvent): GrowingOperation<I, O> {
    const before = this.#open.get(process);
    if (before !== undefined) {
      const { f, index } = before.invocation;
      const found = `a second invocation while its ${f} at index ${index} is open`;
      const expected = `process ${process} to complete one operation at a time`;
      throw problem(invocation, 'ALREADY_OPEN', expected, found);
    }
    const operation: GrowingOperation<I, O> = {
      // A time cannot serve as an id, because times need not be integers or unique.
      id: this.#options.order === 'time' ? this.#position - 1 : invocation.index,
      process,
      input: this.#codec.readInput(invocation),
      output: undefined,
      call: invocation.index,
      return: Infinity,
    };
    this.#open.set(process, { invocation, operation });
    return operation;
  }

  /** Jepsen retires a process after `info`. Here the process may continue, and its earlier operation stays optional. */
  #complete(process: number, completion: HistoryEvent): GrowingOperation<I, O> {
    const open = this.#open.get(process);
    if (open === undefined) {
      const expected = `an invocation by process ${process} before its completion`;
      throw problem(completion, 'NOT_OPEN', expected, `${completion.type} with no operation open`);
    }
    const { invocation, operation } = open;
    expectSame(invocation, completion);
    this.#open.delete(process);
    const { type, index } = completion;
    // A read with an unknown result is treated as having an unknown outcome, so that nothing depends on it.
    if (type === 'info' || (this.#options.nil === 'unknown' && isNilRead(completion))) return operation;
    if (type === 'ok') operation.output = this.#codec.readOutput(operation.input, completion);
    operation.return = index;
    return operation;
  }
}

function isNilRead({ type, f, fields: { value = null } }: HistoryEvent): boolean {
  return type === 'ok' && value === null && (f === 'read' || f === 'get');
}

function expectSame(invocation: HistoryEvent, completion: HistoryEvent): void {
  if (completion.f !== invocation.f) {
    const expected = `"f" to be ${show(invocation.f)} as invoked`;
    throw problem(completion, 'MISMATCHED_COMPLETION', expected, show(completion.f), 'f');
  }
  const { key = invocation.fields.key } = completion.fields;
  if (key !== invocation.fields.key) {
    const expected = `"key" to be ${show(invocation.fields.key)} as invoked`;
    throw problem(completion, 'MISMATCHED_COMPLETION', expected, show(key), 'key');
  }
}
