import { createReadStream } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';

import { ArgumentError, HistoryError, type ReadOptions } from '@seaworthy/porcupine';
import type { runTransactionCommand } from '@seaworthy/porcupine/internal';

import { ChaosError, messageOf } from '../../errors.ts';
import type { CheckCommandOptions } from './options.ts';

type CommandIo = Parameters<typeof runTransactionCommand>[1];

/**
 * The bytes of a history. Standard input and pipes can be read only once, so bytes that will be needed again are kept
 * in memory.
 */
export class HistorySource {
  readonly #file: string;
  readonly #signal: AbortSignal;
  readonly #kept: Uint8Array[] = [];
  #chunks: AsyncIterator<Uint8Array, undefined> | undefined;

  /** `file`: `-` for the standard input. */
  constructor(file: string, signal: AbortSignal) {
    this.#file = file;
    this.#signal = signal;
  }

  /**
   * The input and output for the checker's commands. Each read starts at the beginning, and all but the last must set
   * `keep`.
   */
  io(options: CheckCommandOptions, { keep = false } = {}): CommandIo {
    const { html, signal } = options;
    return {
      open: () => this.#read(keep),
      reading: readOptionsOf(options),
      readError: (cause) => this.#readError(cause),
      picture: html === undefined ? undefined : { write: (page) => writePicture(html, page) },
      signal,
      releaseInterrupt: () => options.releaseInterrupt?.(),
      givenLimits: options.timeLimitMs === undefined ? [] : ['--time-limit'],
    };
  }

  async close(): Promise<void> {
    await this.#chunks?.return?.();
  }

  async *#read(keep: boolean): AsyncGenerator<Uint8Array> {
    this.#signal.throwIfAborted();
    yield* this.#kept;
    const chunks = (this.#chunks ??= this.#open());
    for (let next = await chunks.next(); next.done !== true; next = await chunks.next()) {
      if (keep) this.#kept.push(next.value);
      yield next.value;
    }
  }

  #open(): AsyncIterator<Uint8Array, undefined> {
    const stream = this.#file === '-' ? process.stdin : createReadStream(this.#file);
    return addAbortSignal(this.#signal, stream)[Symbol.asyncIterator]();
  }

  #readError(cause: unknown): ChaosError {
    if (cause instanceof HistoryError || cause instanceof ArgumentError || cause instanceof ChaosError)
      return new ChaosError('bad_history', `${this.#file}: ${cause.message}`, { cause });
    const message = `cannot read the history ${this.#file}: ${messageOf(cause)}`;
    return new ChaosError('unreadable_file', message, { cause });
  }
}

async function writePicture(path: string, page: string): Promise<void> {
  try {
    await writeFile(path, page);
  } catch (cause) {
    throw new ChaosError('bad_arguments', `cannot write the visualization ${path}: ${messageOf(cause)}`, {
      cause,
    });
  }
}

/** The flags that say how to read a history. */
export function readOptionsOf({ format, encoding, nil, order }: CheckCommandOptions): ReadOptions {
  return {
    ...(format === undefined ? {} : { format }),
    ...(encoding === undefined ? {} : { encoding }),
    ...(nil === undefined ? {} : { nil }),
    ...(order === undefined ? {} : { order }),
  };
}
