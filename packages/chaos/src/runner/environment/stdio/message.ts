import { quote } from '../../../util/quote.ts';
import type { Body } from '../message-relay.ts';
import { parseExact, stringifyExact } from './exact-json.ts';

/** A message in transit, as the line that was printed. */
export interface Message {
  /** Who printed it. A node that forwards a request keeps the client's name in `src`. */
  readonly from: string;
  readonly src: string;
  readonly dest: string;
  /** As it was printed, so that nothing is rounded or reordered. */
  readonly line: string;
  readonly hasId: boolean;
}

export function isClient(name: string): boolean {
  return /^c\d+$/.test(name);
}

/** Returns the message, or else what is wrong with the line. */
export function readMessage(from: string, line: string): Message | string {
  let parsed: unknown;
  try {
    parsed = JSON.parse(line);
  } catch {
    return line.startsWith('{')
      ? 'it is not one whole JSON object; print each message on a line of its own, and from one thread at a time'
      : 'it is not JSON; standard output is only for messages, so print debug text to standard error';
  }
  const { src, dest, body, id } = (parsed ?? {}) as Body;
  if (typeof src !== 'string' || typeof dest !== 'string' || body === undefined)
    return 'a message needs the strings src and dest, and a body; print debug text to standard error';
  return { from, src, dest, line, hasId: id !== undefined };
}

/** `body` is serialized as JSON, unless it is already a string. */
export function makeMessage(src: string, dest: string, body: Body | string): Message {
  const text = typeof body === 'string' ? body : stringifyExact(body);
  const line = `{"src":${JSON.stringify(src)},"dest":${JSON.stringify(dest)},"body":${text}}`;
  return { from: src, src, dest, line, hasId: false };
}

export function bodyOf({ line }: Message): Body {
  const { body } = parseExact(line) as Body;
  return typeof body === 'object' && body !== null ? (body as Body) : {};
}

export function describeLine({ from, line }: Pick<Message, 'from' | 'line'>, why: string): string {
  return `${from} printed ${quote(line)}, but ${why}`;
}
