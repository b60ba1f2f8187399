import { closeSync, openSync, readSync, statSync } from 'node:fs';
import { StringDecoder } from 'node:string_decoder';

import { ChaosError, messageOf } from '../../errors.ts';
import type { HistoryEvent } from './event.ts';
import { jsonLines, validated, type Numbered } from './reader.ts';

/** The history of a run in its files. Each iteration reads them again, piece by piece, in the order of the indices. */
export class StoredHistory implements Iterable<HistoryEvent> {
  readonly #files: readonly string[];

  constructor(files: readonly string[]) {
    this.#files = files;
  }

  get bytes(): number {
    return this.#files.reduce((sum, file) => sum + statSync(file).size, 0);
  }

  /** The events as they were written. */
  *[Symbol.iterator](): Generator<HistoryEvent> {
    for (const { value } of this.#lines()) yield value as HistoryEvent;
  }

  /** Like iterating, but validates the events, for files that may have been edited. Throws {@link ChaosError}. */
  validated(): Iterable<HistoryEvent> {
    return validated(this.#lines());
  }

  *#lines(): Generator<Numbered> {
    const readers = this.#files.map((file) => jsonLines(linesOf(file)));
    try {
      const heads = readers.map((reader) => reader.next().value as Numbered | undefined);
      for (;;) {
        let first = -1;
        for (const [at, head] of heads.entries())
          if (head !== undefined && (first < 0 || indexOf(head) < indexOf(heads[first]))) first = at;
        if (first < 0) return;
        yield heads[first] as Numbered;
        heads[first] = readers[first]?.next().value as Numbered | undefined;
      }
    } finally {
      for (const reader of readers) reader.return(undefined);
    }
  }
}

function indexOf(line: Numbered | undefined): number {
  return Number((line?.value as { readonly index?: unknown } | null | undefined)?.index);
}

function* linesOf(file: string): Generator<string> {
  const buffer = Buffer.allocUnsafe(1 << 16);
  const decoder = new StringDecoder('utf8');
  let descriptor: number | undefined;
  let rest = '';
  try {
    descriptor = openSync(file, 'r');
    for (let size = readSync(descriptor, buffer); size > 0; size = readSync(descriptor, buffer)) {
      const lines = decoder.write(buffer.subarray(0, size)).split('\n');
      lines[0] = `${rest}${lines[0] ?? ''}`;
      rest = lines.pop() ?? '';
      yield* lines;
    }
    yield `${rest}${decoder.end()}`;
  } catch (cause) {
    throw new ChaosError('unreadable_file', `cannot read the history ${file}: ${messageOf(cause)}`, {
      cause,
    });
  } finally {
    if (descriptor !== undefined) closeSync(descriptor);
  }
}
