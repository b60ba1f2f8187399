import { z } from '@hono/zod-openapi';

import { archiveReport } from '../../service/archive/archive-reports.ts';
import type { LogFeed } from '../../service/archive/log-feed.ts';
import { checked } from '../shared/input.ts';
import { callerIn, refused } from './dispatch.ts';
import { holdForResponse } from './hold-for-response.ts';
import { HttpError } from './http-error.ts';
import type { Operations } from './operations-routes.ts';
import type { Router } from './router.ts';
import { ok } from './schemas.ts';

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

const pageAnswer = z
  .object({
    cluster: z.string(),
    identity: described(z.string(), 'Random id of the cluster, as in the list of members.'),
    isSuccessor: described(z.boolean(), 'Whether the cluster was restored or recovered.'),
    applied: described(z.int(), 'An index that includes every write acknowledged before the request.'),
    revision: described(z.int(), 'The revision at `applied`.'),
    now: described(z.int(), "The leader's time, in seconds since 1970."),
    until: described(z.int(), 'No entry after `applied` was acknowledged before this second.'),
    previous: described(z.string().nullable(), 'The fingerprint of the entry `after`, if it is in the log.'),
    isCompacted: described(z.boolean(), 'Whether this server no longer has the entries that follow `after`.'),
    entries: z
      .object({
        last: described(z.int(), 'The index of the last entry.'),
        fingerprint: described(z.string(), 'The fingerprint of the last entry.'),
        isHousekeeping: described(z.boolean(), 'Whether an idle cluster writes such entries too.'),
        isExact: described(z.boolean(), 'If false, the entries may be older than their times say.'),
        times: described(
          z.array(z.object({ count: z.int(), second: z.int() })),
          'How many entries were written in each second.',
        ),
        data: described(z.string(), 'The entries in the format of an archive, in base64.'),
      })
      .nullable(),
  })
  .openapi('LogPage');

/** The route from which `seaworthy backup --continuous` reads the log. */
export function addArchiveRoute(router: Router, feed: LogFeed, operations: Operations): void {
  router.add(
    {
      method: 'post',
      path: '/v1/archive/entries',
      summary: 'Read committed entries of the log, for an archive',
      request: { query },
      errors: ['unauthenticated', 'permission_denied', 'not_leader'],
      responses: ok(pageAnswer, 'The entries, and the position of the log'),
    },
    async (context) => {
      const { after, ...fields } = checked(query, context.req.query(), 'query');
      const report = Object.keys(fields).length === 0 ? null : checked(archiveReport, fields, 'query');
      const cluster = (await operations.status(false))?.cluster;
      if (cluster === undefined) throw new HttpError('busy', 'this server is still recovering its data');
      const { entries, ...page } = await feed.read(callerIn(context), after, report).catch(refused);
      if (entries === null) return Response.json({ cluster, ...page, entries });
      // Base64 needs no escapes, so the megabytes of data are kept out of `JSON.stringify`.
      const { data, ...about } = entries;
      const head = JSON.stringify({ cluster, ...page, entries: about }).slice(0, -'}}'.length);
      const body = `${head},"data":"${data.toString('base64')}"}}`;
      holdForResponse(context, body.length);
      return new Response(body, { headers: { 'content-type': 'application/json' } });
    },
  );
}
