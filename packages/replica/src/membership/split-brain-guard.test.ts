import { nodeId, type NodeId } from '@seaworthy/core';
import { VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { SERVER_REMEDIES as remedies } from '../util/remedies.ts';
import type { MemberIdentity } from './member-record.ts';
import { parsePeerRequest } from './peer-requests.ts';
import { SplitBrainGuard, checkClaim } from './split-brain-guard.ts';

const [A, B] = [nodeId('a'), nodeId('b')];

describe('a leader', () => {
  it('sends claims to unresponsive members, and only while it leads', async () => {
    const clock = new VirtualClock();
    const received: unknown[] = [];
    let role = 'leader';
    const peers = [
      { id: B, recentlyActive: false },
      { id: nodeId('c'), recentlyActive: true },
    ];
    const claims = new SplitBrainGuard({
      node: {
        id: A,
        status: () => ({ role, peers, configuration: { voters: [A, B, 'c'], outgoing: [] } }) as never,
        subscribe: () => () => undefined,
      },
      identity: () => 'x',
      clock,
      address: () => 'a:1',
      send: async (address, request) => void received.push([address, parsePeerRequest(request)]),
      addressOf: (id: NodeId) => `${id}:1`,
    });
    clock.advance(2000);
    expect(received).toEqual([['b:1', { ask: 'claim', id: B, by: A, identity: 'x', address: 'a:1' }]]);
    role = 'follower';
    clock.advance(2000);
    role = 'leader';
    claims.stop();
    clock.advance(4000);
    expect(received).toHaveLength(1);
  });
});

describe('a node that receives a claim', () => {
  const claim = { ask: 'claim', id: B, by: A, identity: 'x' } as const;
  const place = (identity: string): MemberIdentity => ({ id: B, identity }) as MemberIdentity;

  it('stops only if it runs alone, in a cluster of its own', () => {
    expect(checkClaim(claim, place('y'), ['b'], remedies)).toMatchObject({
      code: 'contradiction',
      message: expect.stringMatching(/a of another cluster has b as a member/) as string,
    });
    expect(checkClaim(claim, place('x'), ['b'], remedies), 'the same cluster').toBeNull();
    expect(checkClaim(claim, place('y'), ['b', 'd'], remedies), 'it has others').toBeNull();
    expect(checkClaim({ ...claim, id: A }, place('y'), ['b'], remedies), 'another member').toBeNull();
    expect(checkClaim(claim, null, [], remedies)).toBeNull();
    const later = nodeId('b..k3f9x2ab');
    expect(checkClaim({ ...claim, id: later }, place('y'), ['b'], remedies)).not.toBeNull();
    expect(
      checkClaim(claim, { ...place('y'), id: later }, [later], remedies),
      'made of what was left',
    ).toBeNull();
  });
});
