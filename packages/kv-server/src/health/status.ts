import { z } from '@hono/zod-openapi';

export const statusAnswer = z
  .object({
    node: z.string(),
    cluster: z.string(),
    version: z.string(),
    role: z.enum(['follower', 'pre-candidate', 'candidate', 'leader']),
    term: z.int(),
    leader: z.string().nullable(),
    leaderUrl: z.string().nullable(),
    snapshot: z.int(),
    applied: z.int(),
    commit: z.int(),
    last: z.int(),
    lost: z
      .object({ term: z.int(), last: z.object({ index: z.int(), term: z.int() }).nullable() })
      .nullable()
      .openapi({
        description:
          'Set while entries lost to damage are missing: up to this term, and up to `last` if known. Meanwhile the node cannot become leader.',
      }),
    voters: z.array(z.string()),
    peers: z.array(
      z.object({
        id: z.string(),
        match: z.int(),
        state: z.enum(['probe', 'replicate', 'snapshot']),
        recentlyActive: z.boolean(),
      }),
    ),
    revision: z.int().min(0),
    keys: z.int(),
    sessions: z.int(),
    syncMs: z
      .number()
      .nullable()
      .optional()
      .openapi({ description: 'Time that the disk has recently taken to make a write durable.' }),
    quota: z
      .object({
        bytes: z.int().openapi({ description: '0 means no limit.' }),
        usedBytes: z.int(),
        setBy: z.array(z.string()).openapi({
          description:
            'The members with the least memory, from which the quota follows. Empty if an option sets it.',
        }),
      })
      .optional(),
    access: z
      .enum(['off', 'on', 'strict'])
      .optional()
      .openapi({ description: 'The mode of access control.' }),
    archiveBehindMs: z.int().optional().openapi({
      description:
        'The age of the oldest write that the archive may lack. Absent if no archiver has reported since this node started.',
    }),
    stateHash: z
      .string()
      .optional()
      .openapi({ description: 'With ?hash=true: a hash of the state at `applied`.' }),
    clock: z.object({ wallMs: z.number(), monotonicMs: z.number() }),
  })
  .openapi('Status');

export type ServerStatus = Readonly<z.infer<typeof statusAnswer>>;

/** One of the conditions under which a server is alive or ready. */
export interface Check {
  readonly name: string;
  readonly ok: boolean;
  /** A description of what the check found. */
  readonly detail: string;
}

/** The identity of the answering server, which every response carries. */
export interface NodeLocation {
  readonly node: string;
  readonly cluster: string;
  readonly term: number;
}
