import { z } from '@hono/zod-openapi';
import type { Context } from 'hono';

import type { Backups } from '../../service/backups.ts';
import type { KvService } from '../../service/kv-service.ts';
import { VERSION } from '../../version.ts';
import { checked } from '../shared/input.ts';
import { prefers } from './accept.ts';
import { doneAnswer } from './access-schemas.ts';
import { callerIn, RAW, refused } from './dispatch.ts';
import { HttpError } from './http-error.ts';
import type { Operations } from './operations-routes.ts';
import type { Router } from './router.ts';
import { ok } from './schemas.ts';

const begunAnswer = z
  .object({
    id: z.string(),
    revision: z.int().openapi({ description: 'The revision that the backup holds.' }),
    keys: z.int(),
    release: z.string(),
    cluster: z.string(),
    identity: z
      .string()
      .optional()
      .openapi({ description: 'Random id of the cluster, as in the list of members.' }),
    index: z
      .int()
      .openapi({ description: 'Two backups of a cluster with the same index hold the same state.' }),
    possiblyStale: z
      .boolean()
      .openapi({ description: 'Whether the backup may lack writes that were acknowledged before it began.' }),
  })
  .openapi('Backup');

const pieceAnswer = z
  .object({
    data: z.string().openapi({ description: 'A few hundred KiB of the state of the cluster, in base64.' }),
    isLast: z.boolean().openapi({ description: 'True for the final piece, which is empty.' }),
  })
  .openapi('BackupPiece');

const beginQuery = z.object({
  consistency: z.enum(['linearizable', 'serializable']).optional().openapi({
    description: '`serializable`: the local state of this server, available without a quorum; may be stale.',
  }),
});

const parameters = {
  id: z.string().openapi({ param: { name: 'id', in: 'path' } }),
  number: z.string().openapi({ param: { name: 'number', in: 'path' }, description: 'Starts at 0.' }),
};
const DENIED = ['unauthenticated', 'permission_denied', 'not_leader'] as const;
/** Separates a backup id from the name of the node that holds the backup. No node name contains this character. */
const AT = '~';

/** The backup routes, which read the state of the cluster at one revision in chunks. */
export function addBackupRoutes(
  router: Router,
  service: KvService,
  backups: Backups,
  operations: Operations,
): void {
  const self = async (): Promise<{ node: string; cluster: string }> => {
    const status = await operations.status(false);
    if (status === null) throw new HttpError('busy', 'this server is still recovering its data');
    return status;
  };
  /**
   * Returns the local id of the requested backup. Throws if another server holds the backup or if the caller may not
   * read it.
   */
  const admit = async (context: Context): Promise<{ id: string; holder: string | undefined }> => {
    const [id = '', holder] = (context.req.param('id') ?? '').split(AT);
    // Checked before authorization, which may need a leader. The error is retryable, so every client tries
    // again.
    if (holder !== undefined && holder !== (await self()).node)
      throw new HttpError('misdirected', `the backup is on ${holder}; ask again over a new connection`, {
        headers: { connection: 'close' },
      });
    await service.privileges
      .requireRoot(callerIn(context), 'backup', backups.isPossiblyStale(id))
      .catch(refused);
    return { id, holder };
  };
  router.add(
    {
      method: 'post',
      path: '/v1/backups',
      summary: 'Begin a backup of everything, at the current revision',
      description:
        'Read its pieces in order. The backup ends when it is deleted, or after five minutes without a read.',
      request: { query: beginQuery },
      errors: DENIED,
      responses: ok(begunAnswer, 'The backup can be read'),
    },
    async (context) => {
      const { consistency } = checked(beginQuery, context.req.query(), 'query');
      const { node, cluster } = await self();
      const begun = await backups.begin(callerIn(context), consistency === 'serializable').catch(refused);
      if (begun === null) throw new HttpError('busy', 'too many backups are being read from this server');
      return Response.json({ ...begun, id: `${begun.id}${AT}${node}`, cluster, release: VERSION });
    },
  );
  router.add(
    {
      method: 'get',
      path: '/v1/backups/{id}/{number}',
      summary: 'Read a piece of a backup: the next one, or the last one again',
      description: `With \`Accept: ${RAW}\`, the answer is the piece itself, and the final piece is empty.`,
      request: { params: z.object(parameters) },
      errors: [...DENIED, 'not_found', 'misdirected'],
      responses: ok(pieceAnswer, 'The piece'),
    },
    async (context) => {
      const { id, holder } = await admit(context);
      const number = context.req.param('number') ?? '';
      const piece = /^\d{1,15}$/.test(number) ? await backups.read(id, Number(number)) : undefined;
      if (piece === undefined)
        throw new HttpError(
          'not_found',
          'the backup has ended on this server, or this piece is neither the next one nor the last one read',
          {
            details: { holder },
          },
        );
      const data =
        piece === null
          ? Buffer.alloc(0)
          : Buffer.from(piece.buffer as ArrayBuffer, piece.byteOffset, piece.length);
      if (prefers(context.req.header('accept') ?? '', RAW, 'application/json'))
        return new Response(data, { headers: { 'content-type': RAW } });
      return Response.json({ data: data.toString('base64'), isLast: piece === null });
    },
  );
  router.add(
    {
      method: 'delete',
      path: '/v1/backups/{id}',
      summary: 'End a backup, which frees its memory',
      request: { params: z.object({ id: parameters.id }) },
      errors: [...DENIED, 'misdirected'],
      responses: ok(doneAnswer, 'The backup has ended'),
    },
    async (context) => {
      backups.end((await admit(context)).id);
      return Response.json({ succeeded: true });
    },
  );
}
