import { logIndex, nodeId, term } from '@seaworthy/core';
import { describe, expect, it } from 'vitest';

import { SERVER_REMEDIES as remedies } from '../util/remedies.ts';
import type { PeerRecord, PeerRequest } from './peer-requests.ts';
import { checkStaleData, checkJoinTarget, type StaleDataCheckOptions } from './stale-data-check.ts';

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

describe('a member that is told to join others', () => {
  const send = async (address: string): Promise<object> => {
    if (address === 'b:1') return who(RANDOM_ID);
    throw new Error('unreachable');
  };

  it('refuses to start if those nodes belong to another cluster', async () => {
    const id = nodeId('a');
    await checkJoinTarget({ id, identity: 'x', send, remedies }, ['b:1', 'c:1']);
    await checkJoinTarget({ id, identity: 'y', send, remedies }, ['c:1']);
    await expect(
      checkJoinTarget({ id, identity: 'y', send, remedies }, ['c:1', 'b:1']),
    ).rejects.toMatchObject({
      code: 'contradiction',
      message: expect.stringMatching(/contains a of a different cluster than b at b:1/) as string,
    });
  });
});
