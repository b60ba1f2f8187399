import type { HttpBindings } from '@hono/node-server';
import type { KeyRange } from '@seaworthy/client/wire';
import type { Context } from 'hono';

import { SLOW_READER_MS } from '../../admission/output-account.ts';
import type { Semaphore } from '../../admission/semaphore.ts';
import type { KvService } from '../../service/kv-service.ts';
import { ApiError } from '../shared/api-error.ts';
import { checked } from '../shared/input.ts';
import { chunksOf, textOf, type JsonText } from '../shared/json-text.ts';
import { refuseBoth } from '../shared/key-range.ts';
import { AS_TEXT, byRevision, changesText, type Form } from '../shared/outcome-text.ts';
import { admitWatch, WatchFeed, type FeedPage } from '../shared/watch-feed.ts';
import { abortable } from '../shared/work.ts';
import { callerIn, executorOf, throttleOf } from './dispatch.ts';
import { markEndless } from './endless-responses.ts';
import { bytesInQuery, rangeInQuery } from './range-query.ts';
import type { Handler, Router } from './router.ts';
import { streamHeaders } from './stream-headers.ts';
import { watchEvent, watchQuery } from './store-schemas.ts';

const EVENTS = 'text/event-stream';

/** The watch route, which streams changes as server-sent events. */
export function addWatchRoutes(router: Router, service: KvService, watchers: Semaphore): void {
  router.add(
    {
      method: 'get',
      path: '/v1/watch',
      summary: 'Report changes as server-sent events',
      description:
        'An event has all changes of one revision, and that revision as its `id`. Events without data only move ' +
        '`id` on. An event of the type `compacted` is the last one: its data is an error, and changes before its ' +
        '`since` are lost.',
      request: { query: watchQuery },
      errors: ['compacted', 'future_revision', 'key_too_long', 'not_leader', 'upgrade_incomplete'],
      responses: { 200: { description: 'Events', content: { [EVENTS]: { schema: watchEvent } } } },
    },
    watchHandler(service, watchers),
  );
}

function watchHandler(service: KvService, watchers: Semaphore): Handler {
  return async (context) => {
    const { previous, only, encoding, since } = checked(watchQuery, context.req.query(), 'query');
    const last = lastSeen(context);
    const request = { range: rangeOf(context), previous, only: only ?? 'all' } as const;
    const feed = new WatchFeed(executorOf(service, context), request, last === null ? since : last + 1);
    const headers = streamHeaders(context, EVENTS);
    if (context.req.method === 'HEAD') return new Response(null, { headers });
    markEndless(context);
    const leave = admitWatch(watchers, service, feed);
    try {
      const first = await feed.begin().catch((error: unknown) => {
        // If a reconnect gets a status other than 200, EventSource stops for good and hides the reason. Send
        // the error as an event instead.
        if (last !== null && error instanceof ApiError) return error;
        throw error;
      });
      const form = { ...AS_TEXT, encoding };
      const ended = new AbortController();
      const throttle = abortable(throttleOf(service), ended.signal);
      const texts = eventsOf(feed, first, (page) => chunksOf(pageText(page, form, previous), throttle));
      const onEnd = (): void => {
        ended.abort();
        leave();
      };
      return new Response(streamOf(context, texts, onEnd), { headers });
    } catch (error) {
      leave();
      throw error;
    }
  };
}

/** The last revision that a reconnecting client received; the watch resumes after it. */
function lastSeen({ req }: Context): number | null {
  const id = req.header('last-event-id');
  if (id === undefined) return null;
  if (/^\d{1,16}$/.test(id) && Number(id) < Number.MAX_SAFE_INTEGER) return Number(id);
  throw new ApiError('invalid_request', `expected a revision in Last-Event-ID, found ${JSON.stringify(id)}`);
}

function rangeOf(context: Context): KeyRange {
  const { key, prefix, from, to } = context.req.query();
  refuseBoth(key, prefix, from, to);
  const bytes = bytesInQuery(context, 'key');
  return bytes === undefined ? rangeInQuery(context) : { key: bytes, end: null };
}

async function* eventsOf(
  feed: WatchFeed,
  first: FeedPage | ApiError,
  write: (page: FeedPage) => AsyncGenerator<string, void>,
): AsyncGenerator<string, void> {
  let page = first;
  while (!(page instanceof ApiError)) {
    yield* write(page);
    page = await feed.read().catch((error: unknown) => {
      if (error instanceof ApiError) return error;
      throw error;
    });
  }
  // After a retryable error the stream just ends, so the client reconnects as after a lost connection.
  if (!page.retryable) yield `event: ${page.code}\ndata: ${JSON.stringify(page.body)}\n\n`;
}

function* pageText({ through, isEmpty, changes }: FeedPage, form: Form, withPrevious: boolean): JsonText {
  let last = 0;
  for (const { revision, changes: together } of byRevision(changes)) {
    yield `id: ${revision}\ndata: `;
    yield* textOf({ revision, changes: changesText(together, form, withPrevious) });
    yield '\n\n';
    last = revision;
  }
  if (isEmpty || last < through) yield `id: ${through}\n\n`;
}

/**
 * Streams the texts with backpressure, and disconnects a client that reads nothing. Such a client can resume with
 * `Last-Event-ID`.
 */
function streamOf(
  context: Context,
  texts: AsyncGenerator<string, void>,
  leave: () => void,
): ReadableStream<Uint8Array> {
  const { output } = callerIn(context);
  if (output !== undefined) output.maxUnreadMs = SLOW_READER_MS;
  // If an embedding program runs its own HTTP server, the connections have no output account, so use a socket timeout.
  else (context.env as Partial<HttpBindings> | undefined)?.outgoing?.setTimeout(SLOW_READER_MS);
  const encoder = new TextEncoder();
  let isOver = false;
  const end = (): void => {
    isOver = true;
    leave();
  };
  return new ReadableStream(
    {
      pull: async (controller) => {
        const { done, value } = await texts.next().catch((error: unknown) => {
          // A failed stream is not cancelled, so its watch slot must be released here.
          end();
          throw error;
        });
        if (isOver) return;
        if (done === true) {
          end();
          controller.close();
        } else controller.enqueue(encoder.encode(value));
      },
      cancel: end,
    },
    { highWaterMark: 0 },
  );
}
