import type { Operation } from '../operation.ts';
import { decodeText } from './encoding.ts';
import type { HistoryEvent, RawEvent } from './event.ts';
import { EventReader, TEXT_OPTIONS } from './event-reader.ts';
import type { TextOptions } from './event-reader.ts';
import type { HistoryFormat } from './format.ts';
import { Pairing, PAIRING_OPTIONS } from './pairing.ts';
import type { GrowingOperation, PairingOptions } from './pairing.ts';
import { Times } from './times.ts';
import { refuseUnknownOptions } from '../unknown-options.ts';

/** How a model reads its operations from events. Both functions throw {@link HistoryError}. */
export interface HistoryCodec<I, O> {
  /** Reads the input of an operation from its invocation. */
  readInput(invocation: HistoryEvent): I;
  /** Reads the output of an operation from its `ok` completion. */
  readOutput(input: I, completion: HistoryEvent): O;
  /**
   * Whether a value `[key, value]` is split into key and value if the first operation has that form. In EDN, such
   * values are split regardless of this setting.
   */
  readonly separatesKeys?: boolean;
  /** With `separatesKeys`: whether the key is also extracted from a `cas` whose value is `[key, expected, new]`. */
  readonly readsFlatCas?: boolean;
  /** @internal Whether a value that looks like `[key, value]` stays whole even in Jepsen's formats. */
  readonly isKeyless?: boolean;
  /**
   * Replaces each operation that does not take effect at a single point in time with several operations that each do.
   * Returns the same list if there is nothing to replace.
   *
   * @param freeId a number that is greater than all existing ids.
   */
  expand?(operations: readonly Operation<I, O>[], freeId: number): readonly Operation<I, O>[];
}

/** A recorded run. */
export interface History<I, O> {
  /** Completed and optional operations, in order of their invocations. */
  readonly operations: readonly Operation<I, O>[];
  /** Operations that certainly did not happen; no verdict depends on them. */
  readonly failed: readonly Operation<I, O>[];
  /** The events of the nemesis, such as faults. */
  readonly nemesis: readonly HistoryEvent[];
  /**
   * Maps the index of a call or return to milliseconds since the start of the run. Present only if every event has a
   * time.
   */
  readonly time?: (index: number) => number;
  /** The format, if the history was read from text. */
  readonly format?: HistoryFormat;
}

export interface ReadOptions extends PairingOptions, TextOptions {}

/**
 * Reads a history from a text. The text has one JSON event per line, in the order in which the events were observed, or
 * is in another {@link HistoryFormat}.
 *
 * @throws {HistoryTextError} naming the line, the column and what was expected there.
 */
export function parseHistory<I, O>(
  text: string,
  codec: HistoryCodec<I, O>,
  options: ReadOptions = {},
): History<I, O> {
  refuseUnknownOptions('parseHistory', options, { ...PAIRING_OPTIONS, ...TEXT_OPTIONS });
  const reader = new HistoryReader(codec, options);
  reader.write(text);
  return reader.end();
}

/**
 * Reads a history from a stream of bytes, such as a file, a response or standard input. The bytes may be compressed
 * with gzip. At most one event of the text is held in memory.
 *
 * @throws {HistoryTextError} naming the line, the column and what was expected there.
 */
export async function readHistoryStream<I, O>(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  codec: HistoryCodec<I, O>,
  options: ReadOptions = {},
): Promise<History<I, O>> {
  refuseUnknownOptions('readHistoryStream', options, { ...PAIRING_OPTIONS, ...TEXT_OPTIONS });
  const reader = new HistoryReader(codec, options);
  for await (const text of decodeText(chunks, options.encoding)) reader.write(text);
  return reader.end();
}

/**
 * Reads a history from events that are objects already.
 *
 * @throws {HistoryError} whose `line` is the position in the sequence, from 1.
 */
export function readHistory<I, O>(events: Iterable<unknown>, codec: HistoryCodec<I, O>): History<I, O> {
  const collector = new Collector(codec);
  let line = 0;
  for (const value of events) collector.add({ line: ++line, value });
  return collector.history();
}

/** Reads a history from a text that arrives in chunks of any size. */
export class HistoryReader<I, O> {
  readonly #collector: Collector<I, O>;
  readonly #reader: EventReader;

  constructor(codec: HistoryCodec<I, O>, options: ReadOptions = {}) {
    this.#collector = new Collector(codec, options);
    this.#reader = new EventReader((event) => this.#collector.add(event), options, codec.isKeyless);
  }

  /** @throws {HistoryTextError} */
  write(text: string): void {
    this.#reader.write(text);
  }

  /**
   * Ends the text and returns the history.
   *
   * @throws {HistoryTextError}
   */
  end(): History<I, O> {
    const format = this.#reader.end();
    return { ...this.#collector.history(), ...format };
  }
}

/** Builds a history from events. */
export class Collector<I, O> {
  readonly #codec: HistoryCodec<I, O>;
  readonly #pairing: Pairing<I, O>;
  readonly #isByTime: boolean;
  readonly #operations: GrowingOperation<I, O>[] = [];
  readonly #failed = new Set<Operation<I, O>>();
  readonly #nemesis: HistoryEvent[] = [];
  readonly #times = new Times();

  constructor(codec: HistoryCodec<I, O>, options: PairingOptions = {}) {
    this.#codec = codec;
    this.#pairing = new Pairing(codec, options);
    this.#isByTime = options.order === 'time';
  }

  add(raw: RawEvent): void {
    const recorded = this.#pairing.add(raw);
    if (!this.#isByTime) this.#times.add(recorded.index, recorded.time);
    if (recorded.type === 'nemesis') this.#nemesis.push(recorded.event);
    else if (recorded.type === 'invoke') this.#operations.push(recorded.operation);
    else if (recorded.type === 'fail') this.#failed.add(recorded.operation);
  }

  history(): History<I, O> {
    if (this.#isByTime) this.#operations.sort((a, b) => a.call - b.call);
    const failed = this.#failed;
    const operations =
      failed.size === 0 ? this.#operations : this.#operations.filter((operation) => !failed.has(operation));
    return {
      operations: this.#codec.expand?.(operations, this.#pairing.freeId) ?? operations,
      failed: this.#operations.filter((operation) => failed.has(operation)),
      nemesis: this.#nemesis,
      ...(this.#isByTime ? { time: (point) => point / 1_000_000 } : this.#times.asField()),
    };
  }
}
