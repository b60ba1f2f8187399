import { stripVTControlCharacters } from 'node:util';

import type { NodeEvent } from '@seaworthy/core';

import { EventFormatter } from '../../page/event-formatter.ts';

/** An event as readable text. */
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
  readonly code?: string;
  readonly reason?: string;
  readonly err?: { readonly message?: string };
  readonly event?: NodeEvent;
}

/** Connection warnings are noise here, as users stop and start nodes on purpose. */
const NOISY_COMPONENTS: ReadonlySet<string | undefined> = new Set(['peers', 'clients']);
const SILENT: ReadonlySet<string> = new Set(['serving', 'stopped']);

/** Turns the nodes' JSON logs into sentences about elections, votes and leaders. */
export class LogFormatter {
  readonly #events = new EventFormatter();
  readonly #last = new Map<string, string>();

  /** Formats a log line. Returns null if the line is not worth showing, or if it repeats the node's previous line. */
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

function formatLogLine({ level, msg, component, code, reason, err }: LogLine): string | null {
  if (msg === 'starting') return 'starts';
  if (msg === 'stopping') return reason?.startsWith('SIG') === false ? `stops: ${reason}` : 'stops';
  if (code === 'origin_refused') return msg;
  if (SILENT.has(msg) || (NOISY_COMPONENTS.has(component) && level !== 'fatal')) return null;
  // The rest of the message only lists the nodes that are not reachable yet.
  if (msg.startsWith('waits for all initial members')) return msg.split(': ')[0] ?? msg;
  return err?.message === undefined ? msg : `${msg}: ${err.message}`;
}
