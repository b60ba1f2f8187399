import { stripVTControlCharacters } from 'node:util';

import { prettyLine } from '../run/pretty-line.ts';
import { LogFile } from './log-file.ts';
import { LogFormatter, type FormattedEvent } from './log-formatter.ts';

/** What is kept of each log, and of what happened. */
const KEPT_LINES = 200;
const TIME_OF_DAY = [11, 23] as const;

/** What the logs of the nodes say, as it comes: each by itself, and all together in plain words. */
export class ClusterLogs {
  readonly #formatter = new LogFormatter();
  readonly #files = new Map<string, LogFile>();
  readonly #logs = new Map<string, string[]>();
  #formatted: FormattedEvent[] = [];

  /** Reads on in a node's log, from `offset` at first. */
  follow(node: string, file: string, offset: number): void {
    const log = this.#files.get(node) ?? new LogFile(file, offset);
    this.#files.set(node, log);
    const lines = log.next();
    if (lines.length === 0) return;
    this.#logs.set(node, [...(this.#logs.get(node) ?? []), ...lines.map(readable)].slice(-KEPT_LINES));
    const formatted = lines.flatMap((line) => this.#formatter.format(node, line) ?? []);
    // The clock is the same for all of them.
    this.#formatted = [...this.#formatted, ...formatted].sort((a, b) => a.time - b.time).slice(-KEPT_LINES);
  }

  /** What happened on all nodes, a line each. */
  get events(): readonly string[] {
    return this.#formatted.map(
      ({ time, node, text }) => `${new Date(time).toISOString().slice(...TIME_OF_DAY)} ${node} ${text}`,
    );
  }

  logOf(node: string): readonly string[] {
    return this.#logs.get(node) ?? [];
  }
}

function readable(line: string): string {
  try {
    return stripVTControlCharacters(prettyLine(line)).trimEnd();
  } catch {
    return stripVTControlCharacters(line);
  }
}
