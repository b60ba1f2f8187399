import type { IncomingMessage } from 'node:http';

import type { Context } from 'hono';

/** Returns the next chunk of a body; null at its end. Rejects if the client disconnects early. */
export type NextPiece = () => Promise<Uint8Array | null>;

/**
 * Reads a request body, from Node's `IncomingMessage` if there is one, because web streams copy every chunk.
 * Stopping midway leaves the connection open, so that a response can still be sent.
 */
export function bodyOf({ env, req }: Context): NextPiece {
  const { incoming } = (env ?? {}) as { incoming?: IncomingMessage };
  if (incoming !== undefined) return () => nextOf(incoming);
  const reader = (req.raw.body as ReadableStream<Uint8Array> | null)?.getReader();
  return async () => (await reader?.read())?.value ?? null;
}

async function nextOf(incoming: IncomingMessage): Promise<Uint8Array | null> {
  for (;;) {
    const piece = incoming.read() as Uint8Array | null;
    if (piece !== null) return piece;
    if (!(await hasMore(incoming))) return null;
  }
}

/** Waits for more to read, and says whether there is any. */
function hasMore(incoming: IncomingMessage): Promise<boolean> {
  if (incoming.readableEnded) return Promise.resolve(false);
  if (incoming.destroyed) return Promise.reject(new Error('the client disconnected'));
  return new Promise((resolve, reject) => {
    const settle = (work: () => void) => (): void => {
      for (const [event, listener] of listeners) incoming.off(event, listener);
      work();
    };
    const gone = settle(() => reject(new Error('the client disconnected')));
    const listeners = [
      ['readable', settle(() => resolve(true))],
      ['end', settle(() => resolve(false))],
      ['error', gone],
      ['close', gone],
    ] as const;
    for (const [event, listener] of listeners) incoming.on(event, listener);
  });
}
