import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';

/**
 * The headers of a response that may last for days. Without these headers, nginx would hold the chunks back until a
 * buffer is full. Hono's server would also read ahead to find the length of the body, and would keep those first chunks
 * in memory.
 */
export function streamHeaders({ env }: Context, contentType: string): Record<string, string> {
  const isChunked = (env as Partial<HttpBindings> | undefined)?.incoming?.httpVersion === '1.1';
  return {
    'content-type': contentType,
    'cache-control': 'no-store',
    'x-accel-buffering': 'no',
    ...(isChunked ? { 'transfer-encoding': 'chunked' } : {}),
  };
}
