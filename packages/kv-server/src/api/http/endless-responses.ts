import type { ServerResponse } from 'node:http';

import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';

const endless = new WeakSet<ServerResponse>();

/**
 * Marks a response that lasts for as long as its client wants, so that a stopping server does not wait for it to end.
 */
export function markEndless({ env }: Context): void {
  const { outgoing } = (env ?? {}) as Partial<HttpBindings>;
  if (outgoing !== undefined) endless.add(outgoing);
}

export function isEndless(response: ServerResponse): boolean {
  return endless.has(response);
}
