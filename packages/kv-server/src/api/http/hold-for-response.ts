import type { ServerResponse } from 'node:http';

import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';

import { outputOf, SHORT_ANSWER_BYTES } from '../../admission/output-account.ts';

const held = new WeakMap<ServerResponse, number>();

/**
 * Counts `bytes` as unsent while a response is being written from them. They stay counted until the next call of this
 * function or the end of the response.
 */
export function holdForResponse({ env }: Context, bytes: number): void {
  const { incoming, outgoing } = (env ?? {}) as Partial<HttpBindings>;
  if (incoming === undefined || outgoing === undefined || outgoing.closed) return;
  const before = held.get(outgoing);
  if (before === undefined && bytes < SHORT_ANSWER_BYTES) return;
  const output = outputOf(incoming.socket);
  if (before === undefined) outgoing.once('close', () => output?.hold(-(held.get(outgoing) ?? 0)));
  held.set(outgoing, bytes);
  output?.hold(bytes - (before ?? 0));
}
