import { CHUNK_CHARACTERS, chunksOf, textOf } from '../shared/json-text.ts';
import { abortable, type Throttle } from '../shared/work.ts';

const encoder = new TextEncoder();

/**
 * A JSON response, serialized by {@link textOf}. A large one is streamed with backpressure: it is generated
 * only as fast as the client reads.
 */
export function jsonResponse(
  value: unknown,
  throttle: Throttle,
  { status = 200, headers = {} }: { status?: number; headers?: Readonly<Record<string, string>> } = {},
): Response {
  const init = { status, headers: { 'content-type': 'application/json', ...headers } };
  const text = textOf(value);
  let first = '';
  while (first.length < CHUNK_CHARACTERS) {
    const piece = text.next();
    if (piece.done === true) return new Response(first, init);
    first += piece.value;
  }
  const cancelled = new AbortController();
  const rest = chunksOf(text, abortable(throttle, cancelled.signal));
  const body = new ReadableStream<Uint8Array>(
    {
      start: (controller) => controller.enqueue(encoder.encode(first)),
      pull: async (controller) => {
        const { done, value } = await rest.next();
        if (cancelled.signal.aborted) return;
        if (done === true) controller.close();
        else controller.enqueue(encoder.encode(value));
      },
      cancel: () => cancelled.abort(),
    },
    { highWaterMark: 0 },
  );
  return new Response(body, init);
}
