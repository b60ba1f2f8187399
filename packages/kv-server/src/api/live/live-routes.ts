import type { Context, Hono } from 'hono';
import { z } from 'zod';

import type { NodeReport } from '../../health/node-report.ts';
import type { Caller } from '../../service/auth/caller.ts';
import { callerIn, refused } from '../http/dispatch.ts';
import { markEndless } from '../http/endless-responses.ts';
import { HttpError } from '../http/http-error.ts';
import { streamHeaders } from '../http/stream-headers.ts';
import { refuseUnknownQuery } from '../http/unknown-input.ts';
import { MAX_UNREAD_BYTES, MAX_VIEWERS, type LiveFeed } from './live-feed.ts';
import { livePage } from './live-page.ts';
import { pageScript, pageScriptHash, pageStyle, pageStyleHash } from './page-script.generated.ts';

const LOOK_ROUTE = { path: '/v1/look', request: { query: z.object({ since: z.string() }) } };

/** What the live page reads from its server. */
export interface LiveSources {
  readonly feed: LiveFeed;
  readonly look: (since: number) => NodeReport;
  /** The flags that a new node needs. They name files of this machine, so only root may read them. */
  readonly joinFlags: (caller: Caller) => Promise<readonly (readonly string[])[]>;
}

/** The routes of the live page, its feed, this node's report, and the flags for a new node. */
export function addLiveRoutes(app: Pick<Hono, 'get'>, { feed, look, joinFlags }: LiveSources): void {
  const { html, headers } = livePage({ pageScript, pageScriptHash, pageStyle, pageStyleHash });
  app.get('/', () => {
    feed.prepare();
    return new Response(html, { headers });
  });
  app.get('/v1/live', (context) => {
    refuseUnknownQuery({ path: '/v1/live' }, context);
    return streamTo(context, feed);
  });
  app.get('/v1/look', (context) => {
    refuseUnknownQuery(LOOK_ROUTE, context);
    const since = Number(context.req.query('since') ?? 0);
    if (!Number.isSafeInteger(since)) throw new HttpError('invalid_request', 'expected since to be a number');
    return Response.json(look(since));
  });
  app.get('/v1/join-flags', async (context) => {
    refuseUnknownQuery({ path: '/v1/join-flags' }, context);
    return Response.json({ flags: await joinFlags(callerIn(context)).catch(refused) });
  });
}

function streamTo(context: Context, feed: LiveFeed): Response {
  const headers = streamHeaders(context, 'application/x-ndjson');
  if (context.req.method === 'HEAD') return new Response(null, { headers });
  if (feed.viewers >= MAX_VIEWERS)
    throw new HttpError('busy', `too many consoles are open on this server: ${MAX_VIEWERS}`);
  markEndless(context);
  const encoder = new TextEncoder();
  let leave = (): void => undefined;
  const body = new ReadableStream<Uint8Array>(
    {
      start: (controller) => {
        const end = (): void => {
          leave();
          controller.close();
        };
        const send = (lines: string): void => {
          if ((controller.desiredSize ?? 0) > 0) return controller.enqueue(encoder.encode(lines));
          callerIn(context).output?.reportDrop(
            `a console was closed: it did not read ${MAX_UNREAD_BYTES} bytes`,
          );
          end();
        };
        const forget = feed.join({ send, end });
        leave = () => void forget();
      },
      cancel: () => leave(),
    },
    { highWaterMark: MAX_UNREAD_BYTES, size: (chunk) => chunk?.length ?? 0 },
  );
  return new Response(body, { headers });
}
