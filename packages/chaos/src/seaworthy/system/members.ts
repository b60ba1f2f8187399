import type { Member, Membership } from '@seaworthy/client';
import { z } from 'zod';

import type { ClusterMember, MemberOperations } from '../../runner/environment/system.ts';
import { ChaosError } from '../../errors.ts';
import { PLAIN_CONNECTOR, type ServerConnector } from './connector.ts';

const digest = z.object({ node: z.string(), applied: z.int(), stateHash: z.string() });

/** The membership operations of a Seaworthy cluster, performed through its client library. */
export function memberOperations(connector: ServerConnector): MemberOperations {
  const withClient = async <Answer>(
    clientUrls: readonly string[],
    act: (membership: Membership) => Promise<Answer>,
  ): Promise<Answer> => {
    const client = connector.openClient(clientUrls);
    try {
      return await act(client.members);
    } finally {
      await client.close();
    }
  };
  return {
    async list(clientUrls, signal) {
      const { leader, members } = await withClient(clientUrls, (membership) => membership.list({ signal }));
      if (leader === null) throw new ChaosError('no_leader', 'no leader is available to list the members');
      return members.map(toClusterMember);
    },
    async remove(clientUrls, member, signal) {
      await withClient(clientUrls, (membership) => membership.remove(member, { signal }));
    },
    async replace(clientUrls, member, address, signal) {
      await withClient(clientUrls, (membership) => membership.replace(member, address, { signal }));
    },
    async digest(clientUrl, signal) {
      const answer = await connector.getJson(new URL('/v1/status?hash=true', clientUrl).href, signal);
      const { node, applied, stateHash } = digest.parse(answer);
      return { member: node, applied, hash: stateHash };
    },
  };
}

export const seaworthyMembers = memberOperations(PLAIN_CONNECTOR);

function toClusterMember({ id, name, role, leader, active, match, last }: Member): ClusterMember {
  return { id, name, votes: role !== 'learner', leads: leader, active, match, last };
}
