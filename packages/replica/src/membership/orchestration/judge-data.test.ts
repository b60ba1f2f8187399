import { nodeId } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import type { PeerInfo } from '../peer-requests.ts';
import { judgeData, type Leaderless } from './judge-data.ts';

const SELF: Leaderless = {
  name: 'kv-4',
  member: { id: nodeId('kv-4'), identity: 'old', since: 7, removed: false },
  log: { term: 2, index: 20 },
  voters: ['kv-0', 'kv-1', 'kv-2', 'kv-3', 'kv-4'],
  surplus: [],
};
const REMOVED: Leaderless = { ...SELF, member: { ...SELF.member, removed: true }, voters: [] };

function empty(name: string): PeerInfo {
  const unsettled = { place: null, party: 1, sees: {}, members: null, leader: null };
  return { name: nodeId(name), life: name, release: '', address: name, state: 'waiting', ...unsettled };
}

function member(name: string, identity: string, rest: Partial<PeerInfo> = {}): PeerInfo {
  return { ...empty(name), place: { id: nodeId(name), identity, founders: {}, removed: false }, ...rest };
}

function recovered(term: number, index: number, leader: string | null = 'kv-3'): PeerInfo {
  const succeeds = { identity: 'old', term, index };
  const place = { id: nodeId('kv-3'), identity: 'new', founders: {}, removed: false, succeeds };
  return { ...empty('kv-3'), place, leader };
}

const WITHOUT_SELF = { index: 9, addresses: { 'kv-0': null } };

describe('the data of a node without a leader', () => {
  it('are obsolete once the leader of their cluster has committed a configuration without the node', () => {
    const leader = member('kv-0', 'old', { leader: 'kv-0', members: WITHOUT_SELF });
    expect(judgeData(SELF, [leader])).toEqual({ reason: 'removed', identity: 'old', member: 'kv-4' });
  });

  it("are obsolete once a recovered cluster contains the node's whole log", () => {
    for (const successor of [recovered(2, 20), recovered(3, 15)])
      expect(judgeData(SELF, [successor])).toMatchObject({ reason: 'recovered' });
  });

  it.each<[string, Leaderless, PeerInfo[], RegExp | null]>([
    ['no node answers', REMOVED, [], /keeps its data until/],
    ['the others are empty', REMOVED, [empty('kv-0'), empty('kv-1')], /keeps its data until/],
    [
      'their cluster has no leader',
      REMOVED,
      [member('kv-0', 'old', { members: WITHOUT_SELF })],
      /keeps its data/,
    ],
    [
      'another cluster runs',
      REMOVED,
      [member('kv-0', 'new', { leader: 'kv-0', members: WITHOUT_SELF })],
      /a different cluster/,
    ],
    [
      'the leader is from before it joined',
      SELF,
      [member('kv-0', 'old', { leader: 'kv-0', members: { ...WITHOUT_SELF, index: 6 } })],
      null,
    ],
    [
      'it is still a member',
      SELF,
      [member('kv-0', 'old', { leader: 'kv-0', members: { index: 9, addresses: { 'kv-4': null } } })],
      null,
    ],
    ['the recovery kept less', SELF, [recovered(2, 19)], /may have acknowledged writes.*term 2, index 19/],
    ['their log is damaged', { ...SELF, log: undefined }, [recovered(2, 20)], /may have acknowledged writes/],
    [
      'the recovered cluster has no leader',
      SELF,
      [recovered(2, 20, null)],
      /^waits for the cluster that was recovered/,
    ],
  ])('are kept in this case: %s', (_, self, others, message) => {
    expect(judgeData(self, others)).toEqual(message && expect.stringMatching(message));
  });
});

describe('a node without a majority', () => {
  const lost = ['kv-0', 'kv-1', 'kv-2'].map(empty);

  it('names the survivor with the latest log', () => {
    const later = member('kv-3', 'old', { log: { term: 3, index: 18 } });
    expect(judgeData(SELF, [...lost, later])).toMatch(/3 of the 5 voters.*latest log is on kv-3 \(term 3/);
  });

  it('advises starting an unresponsive survivor before a recovery', () => {
    expect(judgeData(SELF, lost)).toMatch(/Start kv-3 first.*Of the nodes that answer/);
  });

  it('does not advise a recovery if the return of the unresponsive voters would restore the majority', () => {
    expect(judgeData({ ...SELF, surplus: ['kv-3'] }, lost.slice(1))).toBe(
      'waits for a majority of the 5 voters; no answer from kv-0, kv-3. Scale up again: kv-3 stopped without being removed from the cluster',
    );
  });
});
