import { once } from 'node:events';
import { isSeaworthyError } from '../../errors.ts';
import { EncodingError } from '../../text/to-utf8.ts';
import type { StoredValue } from '../../keys/single-results.ts';
import { EXIT, UsageError, type CliIo, type ExitCode } from '../io.ts';
import { describeBytes, isPrintable, printable, quoted, toJson } from '../../text/safe-text.ts';

/** Writes results and errors as human-readable text or, with `json`, as one JSON object per line. */
export class Printer {
  readonly json: boolean;
  readonly #io: CliIo;

  constructor(io: CliIo, json: boolean) {
    this.#io = io;
    this.json = json;
  }

  /** Prints a result: `words` as text, or `object` as JSON. */
  result(words: string, object: object): void {
    this.#io.stdout.write(`${this.json ? toJson(object) : words}\n`);
  }

  /**
   * Says that there is no result. The words go to standard error, because a script would take them for the result. JSON
   * cannot be misread, and stays on standard output.
   */
  remark(words: string, object: object): void {
    if (this.json) this.result(words, object);
    else this.#io.stderr.write(`${words}\n`);
  }

  /** Prints one of many results, with backpressure: resolves once standard output can take more. */
  async line(words: () => string, object: () => object, signal?: AbortSignal): Promise<void> {
    const { stdout } = this.#io;
    if (stdout.write(`${this.json ? toJson(object()) : words()}\n`)) return;
    await once(stdout, 'drain', signal === undefined ? {} : { signal });
  }

  /**
   * Prints a value's bytes and, unless `raw`, a line break. On a terminal, unprintable values are
   * escaped.
   */
  value(key: string, state: StoredValue, raw = false): void {
    if (this.json) {
      this.result('', { key, ...describe(state) });
      return;
    }
    if (raw) {
      this.#io.stdout.write(state.value);
      return;
    }
    const safe = this.#io.stdout.isTTY !== true || isPrintable(state.value);
    this.#io.stdout.write(safe ? state.value : quoted(state.text));
    this.#io.stdout.write('\n');
  }

  text(text: string): void {
    this.#io.stdout.write(text);
  }

  /** Reports an error, and returns the exit code for it. */
  error(error: unknown): ExitCode {
    const { message, code, outcome, since } = explain(error);
    const line = this.json
      ? toJson({ error: message, code, outcome, since })
      : `error: ${printable(message)} (${code})`;
    this.#io.stderr.write(`${line}\n`);
    return code === 'usage' || code === 'invalid_argument' ? EXIT.usage : EXIT.failed;
  }
}

/** A value and its revisions for JSON; bytes that are not UTF-8 come as `valueBase64`. */
export function describe(state: StoredValue): object {
  const { revision, createRevision, modRevision, version } = state;
  return { ...describeBytes('value', state.value), revision, createRevision, modRevision, version };
}

interface Explanation {
  readonly message: string;
  readonly code: string;
  readonly outcome?: string;
  readonly since?: number | undefined;
}

function explain(error: unknown): Explanation {
  if (isSeaworthyError(error)) {
    const { cause, code, outcome, since } = error;
    const why = isSeaworthyError(cause) ? `: ${cause.message}` : '';
    return { message: `${error.message}${why}`, code, outcome, since };
  }
  if (error instanceof UsageError) return { message: error.message, code: error.code };
  if (error instanceof EncodingError) return { message: error.message, code: 'usage' };
  return { message: error instanceof Error ? error.message : String(error), code: 'internal' };
}
