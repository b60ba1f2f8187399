import { nodeId } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it } from 'vitest';

import { MemberRecordStore } from './member-record-store.ts';
import { memoryNote } from './memory-note.test.support.ts';
import { PeerAddresses } from './peer-addresses.ts';
import { peerTimeoutsFor } from './peer-timeouts.ts';
import type { PeerNetwork } from './peers.ts';

const timeouts = peerTimeoutsFor();

/** Starts n3, which has no member identity. `peers` are the nodes that its network accepts. */
async function start(): Promise<{ addresses: PeerAddresses; clock: VirtualClock; peers: Set<string> }> {
  const clock = new VirtualClock();
  const peers = new Set<string>();
  const addresses = new PeerAddresses({
    name: 'n3',
    address: () => 'n3:1',
    listed: new Map(['n1', 'n2', 'n3'].map((name) => [name, `${name}:1`])),
    record: await MemberRecordStore.open(memoryNote(), new SeededRandom(1)),
    timeouts,
    clock,
  });
  addresses.attach({
    setPeer: (id: string) => peers.add(id),
    removePeer: (id: string) => peers.delete(id),
  } as unknown as PeerNetwork);
  addresses.giveAll();
  return { addresses, clock, peers };
}

describe('a node that a program adds', () => {
  it('accepts the listed peers before it has a configuration', async () => {
    const { peers } = await start();
    expect([...peers]).toEqual(['n1', 'n2']);
  });

  it('keeps accepting a listed peer that is not a member, since that peer may become the leader later', async () => {
    const { addresses, clock, peers } = await start();
    const withoutN2 = configuration(['n1', 'n3'].map(nodeId));
    addresses.follow(withoutN2, () => withoutN2);
    clock.advance(2 * timeouts.requestMs);
    expect([...peers]).toEqual(['n1', 'n2']);
  });
});
