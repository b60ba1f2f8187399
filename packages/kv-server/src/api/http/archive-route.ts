import { z } from '@hono/zod-openapi';
import { encodeEntries } from '@seaworthy/client/backup';

import { archiveReport } from '../../service/archive/archive-reports.ts';
import type { LogFeed } from '../../service/archive/log-feed.ts';
import { checked } from '../shared/input.ts';
import { callerIn, RAW, refused } from './dispatch.ts';
import { holdForResponse } from './hold-for-response.ts';
import { HttpError } from './http-error.ts';
import type { Operations } from './operations-routes.ts';
import type { Router } from './router.ts';

const described = <Schema extends z.ZodType>(schema: Schema, description: string): Schema =>
  schema.openapi({ description });

const whole = z
  .string()
  .regex(/^\d{1,15}$/, 'expected a whole number')
  .transform(Number);

const query = z.object({
  after: described(whole.optional(), 'An index of the log. Without it, the answer has no entries.'),
  archive: described(
    z
      .string()
      .regex(/^[0-9a-f]{16}$/)
      .optional(),
    'With `stored`, reports on an archive: 16 hexadecimal digits that identify it.',
  ),
  stored: described(whole.optional(), 'The last index that the archive has.'),
  behindMs: described(whole.optional(), 'The archive can restore every write that is older than this.'),
});

/** The route from which `seaworthy backup --continuous` reads the log. */
export function addArchiveRoute(router: Router, feed: LogFeed, operations: Operations): void {
  router.add(
    {
      method: 'post',
      path: '/v1/archive/entries',
      summary: 'Read committed entries of the log, for an archive',
      request: { query },
      errors: ['unauthenticated', 'permission_denied', 'not_leader'],
      responses: {
        200: {
          description: 'A line of JSON, and then the entries as bytes',
          content: { [RAW]: { schema: z.string() } },
        },
      },
    },
    async (context) => {
      const { after, ...fields } = checked(query, context.req.query(), 'query');
      const report = Object.keys(fields).length === 0 ? null : checked(archiveReport, fields, 'query');
      const cluster = (await operations.status(false))?.cluster;
      if (cluster === undefined) throw new HttpError('busy', 'this server is still recovering its data');
      const { entries, ...page } = await feed.read(callerIn(context), after, report).catch(refused);
      const { commands = [], ...about } = entries ?? {};
      const head = `${JSON.stringify({ cluster, ...page, entries: entries && about })}\n`;
      const body = encodeEntries(Buffer.from(head), commands);
      holdForResponse(context, body.length);
      return new Response(body, { headers: { 'content-type': RAW } });
    },
  );
}
