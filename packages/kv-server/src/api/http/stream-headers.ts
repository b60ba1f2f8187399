import type { HttpBindings } from '@hono/node-server';
import type { Context } from 'hono';

/**
 * The headers of a response that may last for days. By default, nginx would hold its chunks back until a buffer is full,
 * and Hono's server would keep the first ones alive, which it reads ahead to find the length of the body.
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
