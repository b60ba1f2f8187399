import { logIndex, nodeId, term } from '@seaworthy/core';
import { configuration } from '@seaworthy/core/internal';
import { describe, expect, it } from 'vitest';

import { SERVER_REMEDIES as remedies } from '../util/remedies.ts';
import type { MemberIdentity } from './member-record.ts';
import type { PeerRecord, PeerRequest } from './peer-requests.ts';
import { checkStaleData, checkNamedNodes, type StaleDataCheckOptions } from './stale-data-check.ts';

const RANDOM_ID = '0'.repeat(32);
const [FIRST, SECOND, OTHER] = ['00000001', '00000002', '0000000f'] as const;

function who(life: string): object {
  const place = { id: 'b', identity: 'x', founders: {}, removed: false };
  return {
    name: 'b',
    life,
    release: '0',
    address: 'b:1',
    place,
    party: null,
    sees: {},
    members: null,
    leader: null,
  };
}

/** Runs the check for b, whose directory has two incarnations and a log that ends at 10. */
async function call(
  answers: Readonly<Record<string, object>>,
  more: Partial<StaleDataCheckOptions> = {},
): Promise<void> {
  await checkStaleData({
    remedies,
    id: nodeId('b'),
    identity: 'x',
    directoryId: RANDOM_ID,
    starts: { count: 2, recent: [FIRST, SECOND] },
    logState: { term: 1, lastIndex: 10, lastTerm: 1 },
    endOfLog: { term: term(1), index: logIndex(10) },
    others: ['a:1', 'c:1'],
    own: ['b:1'],
    send: async (address: string, { ask: kind }: PeerRequest) => {
      const answer = answers[`${kind} ${address}`];
      if (answer === undefined) throw new Error('unreachable');
      return answer;
    },
    ...more,
  });
}

const memory = (more: Partial<PeerRecord>): PeerRecord => ({
  name: nodeId('a'),
  identity: 'x',
  seen: { count: 2, start: SECOND },
  committed: 10,
  address: null,
  ...more,
});

describe('a member that is about to start', () => {
  it('starts if no peer answers, or if the records of all peers match its data', async () => {
    await call({});
    await call({ 'remember a:1': memory({}), 'remember c:1': memory({ seen: null, committed: 0 }) });
    await call({ 'remember a:1': memory({ seen: { count: 1, start: FIRST } }) });
  });

  it('does not start if a peer has seen newer data from it than it now has', async () => {
    const outdated = { code: 'outdated', message: expect.stringMatching(/^a has seen newer data/) as string };
    const starts = [
      { count: 3, start: OTHER },
      { count: 2, start: OTHER },
    ];
    for (const seen of starts)
      await expect(call({ 'remember c:1': memory({ seen }) })).rejects.toMatchObject(outdated);
    const further = { 'remember a:1': memory({ committed: 11 }) };
    await expect(call(further)).rejects.toMatchObject(outdated);
    const underEarlierLeader = { 'remember a:1': memory({ stored: { term: term(1), index: logIndex(11) } }) };
    await expect(call(underEarlierLeader)).rejects.toMatchObject(outdated);
    // A node that knows that its log is damaged may start, because it fetches the lost entries again.
    await call(underEarlierLeader, { endOfLog: undefined });
    await call(further, { logState: undefined });
    // A record from another cluster is about another node.
    await call({ 'remember a:1': memory({ identity: 'y', committed: 11 }) });
  });

  it('does not start if its log is longer than it acknowledged, but ends in an earlier term', async () => {
    const acknowledged = { term: 2, lastIndex: 8, lastTerm: 2 };
    const answers = { 'remember a:1': memory({ committed: 8, acknowledged }) };
    await expect(call(answers)).rejects.toMatchObject({ code: 'outdated' });
    await call(answers, { logState: { term: 2, lastIndex: 10, lastTerm: 2 } });
  });

  it('does not start if another instance of it is already running', async () => {
    const taken = (address: string) => ({
      code: 'contradiction',
      message: expect.stringContaining(`b is already running at ${address}`) as string,
    });
    await expect(call({ 'who b:1': who(RANDOM_ID) })).rejects.toMatchObject(taken('b:1'));
    const moved = { 'remember a:1': memory({ address: 'd:1' }), 'who d:1': who(RANDOM_ID) };
    await expect(call(moved)).rejects.toMatchObject(taken('d:1'));
    // Another node has taken over the address.
    await call({ 'who b:1': who('1'.repeat(32)) });
  });
});

describe('a member whose flags name a node of another cluster', () => {
  const FOUNDER = ['b'];
  const SUCCESSOR = ['b..00000001'];
  const RESTORED = { id: nodeId('a..00000002'), replaces: nodeId('a') };
  const recoveredFrom = (identity: string) => ({ ...RESTORED, succeeds: { identity, term: 1, index: 1 } });

  async function outcomeOf(
    more: Partial<MemberIdentity>,
    peers: readonly string[],
    [id = '', ...rest]: readonly string[],
  ): Promise<string> {
    const own = { id: nodeId('a'), identity: 'own', replaces: null, names: ['a', ...peers], ...more };
    const addresses = Object.fromEntries([id, ...rest].map((member) => [member, null]));
    const place = { id, identity: 'other', founders: {}, removed: false };
    const send = async (address: string): Promise<object> => {
      if (address === 'b:1') return { ...who(RANDOM_ID), place, members: { index: 1, addresses } };
      throw new Error('unreachable');
    };
    let outcome = 'starts';
    const onWarning = (_: string, message: string): void => {
      expect(message).not.toMatch(/empty/);
      outcome = 'warns';
    };
    const members = configuration([own.id, ...peers.map(nodeId)]);
    return await checkNamedNodes({ send, remedies, onWarning }, own as MemberIdentity, members, [
      'c:1',
      'b:1',
    ]).then(
      () => outcome,
      ({ message }: Error) => (/of a different cluster than b at b:1/.test(message) ? 'is refused' : message),
    );
  }

  it.each<[string, string, Partial<MemberIdentity>, readonly string[], readonly string[]]>([
    ['starts', 'the cluster is its own after all', { identity: 'other' }, [], FOUNDER],
    ['warns', 'a wiped peer has formed that cluster', {}, ['b', 'c'], FOUNDER],
    ['warns', 'two wiped peers have formed that cluster', {}, ['b', 'c', 'd'], ['b', 'c']],
    ['warns', 'a former peer has formed that cluster', { names: ['a', 'b'] }, [], FOUNDER],
    ['warns', 'it was restored, and the other node runs alone', RESTORED, [], FOUNDER],
    [
      'warns',
      'it was recovered, and wiped nodes have formed that cluster',
      recoveredFrom('x'),
      [],
      ['b', 'c'],
    ],
    ['is refused', 'that cluster was restored or recovered', {}, ['b', 'c'], SUCCESSOR],
    ['is refused', 'it has always run alone', {}, [], FOUNDER],
    ['is refused', 'it was restored beside a running cluster', RESTORED, [], ['b', 'c']],
    ['is refused', 'it was recovered from that cluster', recoveredFrom('other'), [], ['b', 'c']],
  ])('%s if %s', async (expected, _, own, peers, others) => {
    expect(await outcomeOf(own, peers, others)).toBe(expected);
  });
});
