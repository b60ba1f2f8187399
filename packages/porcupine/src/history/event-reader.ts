import { decodeText } from './encoding.ts';
import type { RawEvent } from './event.ts';
import { historyParser } from './format.ts';
import type { HistoryFormat } from './format.ts';
import { HistoryTextError } from './place.ts';
import type { OptionNames } from '../unknown-options.ts';

/** The format and encoding of a history. */
export interface TextOptions {
  /** Default: detected from the text. */
  readonly format?: HistoryFormat;
  /**
   * The name of the text encoding, such as `latin1`. It must be a name that `TextDecoder` accepts. A byte order mark
   * in the file takes precedence. Default: UTF-8.
   */
  readonly encoding?: string;
  /** The maximum number of characters in one line, or in one operation in EDN. Default: 8 Mi. */
  readonly maxEventLength?: number;
}

export const TEXT_OPTIONS: OptionNames<TextOptions> = { format: true, encoding: true, maxEventLength: true };

/** Splits a text that arrives in chunks into raw events, without interpreting them. */
export class EventReader {
  readonly #parser: ReturnType<typeof historyParser>;
  readonly #format: HistoryFormat | undefined;
  #begun = false;
  /**
   * Whether the last chunk ended with CR. The parsers recognize only LF as a line end, so line ends are converted here,
   * and the two characters of a CRLF may arrive in different chunks.
   */
  #endsWithReturn = false;
  #isEmpty = true;

  constructor(
    emit: (event: RawEvent) => void,
    { format, maxEventLength = 8 * 1024 * 1024 }: TextOptions,
    isKeyless = false,
  ) {
    const onEvent = (event: RawEvent): void => {
      this.#isEmpty = false;
      emit(event);
    };
    this.#format = format;
    this.#parser = historyParser(format, onEvent, maxEventLength, isKeyless);
  }

  /** @throws {HistoryTextError} */
  write(text: string): void {
    if (text === '') return;
    // Text that the caller has decoded, as with `readFileSync(path, 'utf8')`, may still have its byte order mark.
    const isMarked = !this.#begun && text.startsWith('\uFEFF');
    this.#begun = true;
    const followsReturn = this.#endsWithReturn && text.startsWith('\n');
    const rest = isMarked || followsReturn ? text.slice(1) : text;
    this.#endsWithReturn = text.endsWith('\r');
    this.#parser.write(rest.includes('\r') ? rest.replace(/\r\n?/g, '\n') : rest);
  }

  /**
   * Ends the text, and returns an object with the `format` field for the history.
   *
   * @throws {HistoryTextError} if the text is malformed or has no event.
   */
  end(): { readonly format?: HistoryFormat } {
    this.#parser.end();
    if (this.#isEmpty)
      throw new HistoryTextError('EMPTY_HISTORY', { line: 1, column: 1 }, 'at least one event', 'none');
    const format = this.#format ?? this.#parser.format;
    return format === undefined ? {} : { format };
  }
}

/**
 * Calls `emit` with each raw event in a stream of bytes, and returns an object with the `format` field for the history.
 *
 * @internal
 */
export async function readEventStream(
  chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  emit: (event: RawEvent) => void,
  options: TextOptions,
): Promise<{ readonly format?: HistoryFormat }> {
  const reader = new EventReader(emit, options);
  for await (const text of decodeText(chunks, options.encoding)) reader.write(text);
  return reader.end();
}
