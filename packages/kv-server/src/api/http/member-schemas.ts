import { z } from '@hono/zod-openapi';
import { isAddress } from '@seaworthy/transport-ws/internal';

const role = z.enum(['voter', 'learner']);
const address = z.string().refine(isAddress, 'expected host:port, such as 10.0.0.4:7500');

const memberStatus = z
  .object({
    id: z.string().openapi({
      description: 'The id in the cluster: the name of the node, with a suffix if it joined later.',
    }),
    name: z.string().openapi({ description: 'Empty as long as the node has not been started.' }),
    role: z.enum(['voter', 'learner', 'leaving']),
    leader: z.boolean(),
    peerAddress: z.string().nullable(),
    clientUrl: z.string().nullable(),
    active: z
      .boolean()
      .openapi({ description: 'Whether the member has responded to the leader within an election timeout.' }),
    match: z.int().nullable().openapi({ description: 'Last log index known to be replicated to it.' }),
    last: z.int().openapi({ description: 'Last log index of the leader.' }),
  })
  .openapi('Member');

export const memberList = z
  .object({
    cluster: z.string(),
    identity: z
      .string()
      .openapi({ description: 'Random id of the cluster; empty if the cluster was formed without one.' }),
    leader: z.string().nullable(),
    members: z.array(memberStatus),
  })
  .openapi('Members');

export const memberParameters = z.object({
  id: z.string().openapi({ param: { name: 'id', in: 'path' }, description: 'Id or name of a member.' }),
});

export const addBody = z
  .strictObject({
    address: address.openapi({ description: 'Peer address of the node.' }),
    role: role.default('voter'),
    replaces: z.string().optional().openapi({ description: 'The member to remove once the new one votes.' }),
    unstarted: z.boolean().optional().openapi({
      description: 'Add it even if no node answers there yet. It joins as soon as it is started.',
    }),
  })
  .openapi('NewMember', { example: { address: '10.0.0.4:7500' } });

export const addAnswer = z.object({ member: memberStatus }).openapi('NewMemberAnswer');

export const leaderBody = z
  .strictObject({
    to: z.string().optional().openapi({ description: 'Default: the most up-to-date voter.' }),
  })
  .openapi('NewLeader');

export const leaderAnswer = z.object({ leader: z.string().nullable() }).openapi('NewLeaderAnswer');
