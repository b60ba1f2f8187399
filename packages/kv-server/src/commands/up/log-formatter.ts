import { stripVTControlCharacters } from 'node:util';

import type { NodeEvent } from '@seaworthy/core';

import { EventFormatter } from '../../page/event-formatter.ts';

/** Something that happened, in plain words. */
export interface FormattedEvent {
  /** Milliseconds since 1970. */
  readonly time: number;
  readonly node: string;
  readonly text: string;
}

interface LogLine {
  readonly time: number;
  readonly level: string;
  readonly msg: string;
  readonly component?: string;
  readonly reason?: string;
  readonly err?: { readonly message?: string };
  readonly event?: NodeEvent;
}

/** Links that come and go are no news where nodes do. */
const NOISY_COMPONENTS: ReadonlySet<string | undefined> = new Set(['peers', 'clients']);
const SILENT: ReadonlySet<string> = new Set(['serving', 'stopped']);

/** Tells what the logs of the nodes say as people would: who stands for election, who votes for whom, who leads. */
export class LogFormatter {
  readonly #events = new EventFormatter();
  readonly #last = new Map<string, string>();

  /** Null for what is no news. */
  format(node: string, line: string): FormattedEvent | null {
    const parsed = parse(line);
    if (parsed === null) return null;
    const text = parsed.event === undefined ? formatLogLine(parsed) : this.#events.format(node, parsed.event);
    if (text === null || text === this.#last.get(node)) return null;
    this.#last.set(node, text);
    return { time: parsed.time, node, text: stripVTControlCharacters(text) };
  }
}

function parse(line: string): LogLine | null {
  try {
    const parsed = JSON.parse(line) as Partial<LogLine> | null;
    return typeof parsed?.msg === 'string' ? (parsed as LogLine) : null;
  } catch {
    return null;
  }
}

function formatLogLine({ level, msg, component, reason, err }: LogLine): string | null {
  if (msg === 'starting') return 'starts';
  if (msg === 'stopping') return reason?.startsWith('SIG') === false ? `stops: ${reason}` : 'stops';
  if (SILENT.has(msg) || (NOISY_COMPONENTS.has(component) && level !== 'fatal')) return null;
  // What follows says of each node that it cannot be reached yet.
  if (msg.startsWith('waits for all initial members')) return msg.split(': ')[0] ?? msg;
  return err?.message === undefined ? msg : `${msg}: ${err.message}`;
}
