import { nodeId, type NodeInspection } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { formatLogState } from './acknowledged.ts';
import { formatIncarnations } from './incarnation-history.ts';
import { judgePeer } from './judge-peer.ts';
import { MemberRecordStore } from './member-record-store.ts';
import { memoryNote } from './memory-note.test.support.ts';
import type { PeerRejection } from './peers.ts';

it('a leader rejects a restarted peer whose log is longer than the peer acknowledged, but ends in an earlier term', async () => {
  const peer = nodeId('n2');
  const record = await MemberRecordStore.open(memoryNote(), new SeededRandom(1));
  record.recognises(peer, { count: 1, recent: ['00000001'] });
  const starts = formatIncarnations({ count: 2, recent: ['00000001', '00000002'] });
  const leader = { view: { term: 2, commit: 8, peers: [{ id: peer, match: 8 }] }, termAt: () => 2 };
  const judge = (lastTerm: number): PeerRejection | null =>
    judgePeer(
      peer,
      { starts, reached: '10', standing: formatLogState({ term: 2, lastIndex: 10, lastTerm }) },
      { record, level: 1, inspect: () => leader as unknown as NodeInspection },
    );
  expect(judge(1)?.code).toBe('outdated');
  expect(judge(2)).toBeNull();
});
