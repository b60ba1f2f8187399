import { stripVTControlCharacters } from 'node:util';

import { prettyLine } from '../run/pretty-line.ts';
import { LogFile } from './log-file.ts';
import { LogFormatter, type FormattedEvent } from './log-formatter.ts';

/** Lines kept of each node's log, and of the merged events. */
const KEPT_LINES = 200;
const TIME_OF_DAY = [11, 23] as const;

/** Tails the nodes' logs, and merges them into one list of readable events. */
export class ClusterLogs {
  readonly #formatter = new LogFormatter();
  readonly #files = new Map<string, LogFile>();
  readonly #logs = new Map<string, string[]>();
  #formatted: FormattedEvent[] = [];

  /** Reads the new lines of a node's log; the first call starts at `offset`. */
  follow(node: string, file: string, offset: number): void {
    const log = this.#files.get(node) ?? new LogFile(file, offset);
    this.#files.set(node, log);
    const lines = log.next();
    if (lines.length === 0) return;
    this.#logs.set(node, [...(this.#logs.get(node) ?? []), ...lines.map(readable)].slice(-KEPT_LINES));
    const formatted = lines.flatMap((line) => this.#formatter.format(node, line) ?? []);
    // All nodes share this machine's clock, so their timestamps are comparable.
    this.#formatted = [...this.#formatted, ...formatted].sort((a, b) => a.time - b.time).slice(-KEPT_LINES);
  }

  /** The events of all nodes, one per line. */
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
