import { describe, expect, it } from 'vitest';
import type { JsonAnswer, JsonRequest, RequestJson } from '../../system/ports.ts';
import { pause } from '../../system/timeouts.ts';
import { httpRefusal, member, MemberModel } from '../../testing/member-model.test.support.ts';
import { World } from '../../testing/world.test.support.ts';
import type { JoinProgress } from './membership.ts';

type Answer = JsonAnswer | 'refuse' | 'lose' | 'silence' | undefined;

/**
 * Sets up the servers `n1:1` to `n3:1`, which share one model. `intervene` sees each request first, and may answer it
 * or withhold the answer.
 */
function setUp(intervene: (request: JsonRequest, host: string) => Answer = () => undefined) {
  const world = new World(3);
  const model = new MemberModel('n1', 'n2', 'n3');
  const requestJson: RequestJson = (request) => {
    const answer = intervene(request, new URL(request.url).hostname);
    if (answer === 'refuse') return Promise.reject(new Error('connection refused'));
    if (answer === 'silence') return new Promise(() => undefined);
    if (answer !== 'lose') return Promise.resolve(answer ?? model.answer(request));
    model.answer(request);
    return Promise.reject(new Error('socket hang up'));
  };
  return { world, model, requestJson, client: world.client({ requestJson }) };
}

/** Returns the error of a call, without advancing the clock. */
const caught = (promise: Promise<unknown>): Promise<unknown> => promise.catch((error: unknown) => error);

const isChange = ({ method }: JsonRequest): boolean => method !== 'GET';

describe('the members', () => {
  it('are listed as the leader knows them', async () => {
    const { client, model, world } = setUp();
    model.set('n2', { match: 90, active: false });
    model.set('n3', { match: null, peerAddress: null, clientUrl: null });
    const list = await world.until(client.members.list());
    expect(list).toMatchObject({ cluster: 'test', identity: 'ab'.repeat(16), leader: 'n1' });
    expect(list.members).toEqual([
      { ...member('n1', { leader: true }), behind: 0 },
      { ...member('n2', { match: 90, active: false }), behind: 10 },
      { ...member('n3', { match: null, peerAddress: null, clientUrl: null }), behind: null },
    ]);
  });

  it('can be added, replaced, promoted and removed, and can transfer leadership', async () => {
    const { client, model, world } = setUp();
    const added = await world.until(client.members.add(' n4:2 ', { role: 'learner' }));
    expect(added).toMatchObject({ id: 'n4..00000001', role: 'learner', peerAddress: 'n4:2', behind: null });
    await world.until(client.members.replace('n3', '[::1]:7500'));
    await world.until(client.members.add('n6:2', { replaces: 'n3' }));
    const promoted = await world.until(client.members.promote(added.id));
    expect(promoted.members.find(({ id }) => id === added.id)).toMatchObject({ role: 'voter' });
    expect((await world.until(client.members.remove('n4'))).members).toHaveLength(5);
    expect(await world.until(client.moveLeader('n2'))).toEqual({ leader: 'n2' });
    expect(await world.until(client.moveLeader())).toEqual({ leader: 'n1' });
    expect(model.asked.filter((line) => !line.startsWith('GET'))).toEqual([
      ...['POST /v1/members', 'POST /v1/members', 'POST /v1/members'],
      ...['POST /v1/members/n4..00000001/promote', 'DELETE /v1/members/n4'],
      ...['POST /v1/leader', 'POST /v1/leader'],
    ]);
    expect(model.bodies).toEqual([
      { address: 'n4:2', role: 'learner' },
      { address: '[::1]:7500', role: 'voter', replaces: 'n3' },
      { address: 'n6:2', role: 'voter', replaces: 'n3' },
      ...[undefined, undefined, { to: 'n2' }, {}],
    ]);
    expect(world.clock.timers).toBe(0);
  });

  it.each<[string, (client: ReturnType<typeof setUp>['client']) => Promise<unknown>]>([
    ['an address without a port', ({ members }) => members.add('n4')],
    ['an empty address', ({ members }) => members.add('')],
    ['a URL', ({ members }) => members.add('http://n4:7500')],
    ['no address at all', ({ members }) => members.add(undefined as unknown as string)],
    ['a port that is none', ({ members }) => members.add('n4:70000')],
    ['a role that is none', ({ members }) => members.add('n4:2', { role: 'leader' as 'voter' })],
    ['a blank id', ({ members }) => members.remove(' ')],
    ['an id that means another path', ({ members }) => members.remove('..')],
    ['nobody to replace', ({ members }) => members.replace('', 'n4:2')],
    ['nobody to wait for', ({ members }) => members.untilVoter('')],
    ['a blank leader', (client) => client.moveLeader('')],
    ['a deadline of nothing', ({ members }) => members.list({ timeoutMs: 0 })],
  ])('are managed only with valid arguments: %s is refused before any request is sent', async (_, call) => {
    const { client, model, world } = setUp();
    expect(await world.failure(call(client))).toMatchObject({ code: 'invalid_argument', outcome: 'none' });
    expect(model.asked).toEqual([]);
  });

  it('may have ids with any characters', async () => {
    const { client, model, world } = setUp();
    model.members.push(member('a/b?c%41'));
    expect((await world.until(client.members.remove('a/b?c%41'))).members).toHaveLength(3);
  });
});

describe('a server', () => {
  it('that is unreachable, silent or without a leader is skipped', async () => {
    const { client, model, world } = setUp((_, host) => {
      if (host === 'n1') return 'silence';
      return host === 'n2' ? httpRefusal(503, 'not_leader', true) : undefined;
    });
    await world.until(client.members.remove('n1'));
    expect(world.clock.monotonicNow()).toBe(1000);
    expect(model.asked).toEqual(['GET /v1/members', 'DELETE /v1/members/n1']);
    await world.until(client.members.list());
    expect(world.clock.monotonicNow()).toBe(1000);
  });

  it('that takes seconds to consult a distant leader still receives the change', async () => {
    const { world, model } = setUp();
    const requests: JsonRequest[] = [];
    const requestJson: RequestJson = (request, signal) => {
      requests.push(request);
      return pause(world.clock, 2700, signal).then(() => model.answer(request));
    };
    const { members } = world.client({ requestJson });
    expect((await world.until(members.remove('n3'))).members).toHaveLength(2);
    expect(requests.at(-1)?.connection).toBe(requests[0]?.connection);
    expect(requests.filter(({ connection }) => connection?.aborted !== true)).toEqual([]);
    expect(world.clock.timers).toBe(0);
  });

  it('that refuses a change makes the call fail with that refusal, without a retry', async () => {
    const { client, world } = setUp((request) =>
      isChange(request) ? httpRefusal(409, 'quorum_at_risk') : undefined,
    );
    expect(await world.failure(client.members.remove('n1'))).toMatchObject({
      code: 'quorum_at_risk',
      outcome: 'none',
      retryable: false,
      message: 'refused for the test: quorum_at_risk',
    });
    expect(world.clock.monotonicNow()).toBe(0);
  });

  it("that is busy with another change makes the call fail with the server's message", async () => {
    const { client, world } = setUp((request) =>
      isChange(request) ? httpRefusal(409, 'change_in_progress', true) : undefined,
    );
    expect(await world.failure(client.members.remove('n2'))).toMatchObject({
      code: 'change_in_progress',
      outcome: 'none',
      retryable: true,
      message: 'refused for the test: change_in_progress',
    });
    expect(world.clock.monotonicNow()).toBe(0);
  });

  it('that has no leader for a while is retried', async () => {
    let refusals = 3;
    const { client, world } = setUp((request) =>
      isChange(request) && refusals-- > 0 ? httpRefusal(503, 'not_leader', true) : undefined,
    );
    expect((await world.until(client.members.remove('n1'))).members).toHaveLength(2);
  });

  it('that is removed before it can confirm its own removal does not make the call fail', async () => {
    const { client, model, world } = setUp((request) => {
      if (!isChange(request)) return undefined;
      model.answer(request);
      return httpRefusal(503, 'not_leader', true);
    });
    expect((await world.until(client.members.remove('n1'))).members).toHaveLength(2);
    expect(model.asked.filter((line) => !line.startsWith('GET'))).toHaveLength(1);
  });

  it.each<[string, Answer]>([
    ['of the released version', httpRefusal(404, 'not_found')],
    ['that only lets read', httpRefusal(405, 'method_not_allowed')],
  ])('%s is reported as running an old release', async (_, answer) => {
    const { client, world } = setUp(() => answer);
    const error = await world.failure(client.members.add('n4:2'));
    expect(error).toMatchObject({ code: 'unsupported', outcome: 'none', retryable: false });
    expect(error.message).toMatch(/http:\/\/n1:1 .*old release/);
  });

  it('that is too old is skipped if another server is new enough', async () => {
    const { client, world } = setUp((_, host) => (host === 'n1' ? httpRefusal(404, 'not_found') : undefined));
    expect((await world.until(client.members.list())).leader).toBe('n1');
  });

  it.each<[string, JsonAnswer]>([
    ['is none', { status: 404, body: undefined }],
    ['tells nonsense', { status: 200, body: { cluster: 5 } }],
    ['tells of no list', { status: 200, body: { cluster: 'a', identity: '', leader: null, members: {} } }],
    ['tells of nobody', { status: 200, body: { cluster: 'a', identity: '', leader: null, members: [null] } }],
  ])('with an invalid response is named in a protocol error (case: the server %s)', async (_, answer) => {
    const { client, world } = setUp(() => answer);
    const error = await world.failure(client.members.list());
    expect(error).toMatchObject({ code: 'protocol' });
    expect(error.message).toContain('http://n1:1');
  });

  it('that is unreachable is retried until the deadline, and the last failure is reported', async () => {
    const { client, world } = setUp(() => 'refuse');
    const error = await world.failure(client.members.list({ timeoutMs: 2000 }));
    expect(error).toMatchObject({ code: 'unavailable', outcome: 'none', retryable: true });
    expect(error.cause).toMatchObject({ message: expect.stringContaining('connection refused') as string });
    expect(world.clock.monotonicNow()).toBe(2000);
    expect(world.clock.timers).toBe(0);
  });
});

describe('a change', () => {
  it('has a longer timeout than other calls, except while the client looks for a leader', async () => {
    let leaderless = false;
    const { client, world } = setUp((request) => {
      if (leaderless) return httpRefusal(503, 'not_leader', true);
      return isChange(request) ? 'silence' : undefined;
    });
    expect(await world.failure(client.members.remove('n1'))).toMatchObject({ code: 'outcome_unknown' });
    expect(world.clock.monotonicNow()).toBe(30_000);
    leaderless = true;
    expect(await world.failure(client.members.remove('n2'))).toMatchObject({ code: 'unavailable' });
    expect(world.clock.monotonicNow()).toBe(35_000);
  });
});

describe('a change whose answer was lost', () => {
  it.each<[string, (client: ReturnType<typeof setUp>['client']) => Promise<unknown>, object]>([
    ['remove', ({ members }) => members.remove('n1'), { members: [{ id: 'n2' }, { id: 'n3' }] }],
    ['add', ({ members }) => members.add('n4:2'), { id: 'n4..00000001' }],
    ['promote', ({ members }) => members.promote('n3'), { leader: 'n1' }],
    ['move the leader to', (client) => client.moveLeader('n3'), { leader: 'n3' }],
    ['move the leader', (client) => client.moveLeader(), { leader: 'n2' }],
  ])('counts as successful if the member list shows its effect: %s', async (_, call, result) => {
    const { client, model, world } = setUp((request) => (isChange(request) ? 'lose' : undefined));
    model.set('n3', { role: 'learner' });
    expect(await world.until(call(client))).toMatchObject(result);
    expect(model.asked.filter((line) => !line.startsWith('GET'))).toHaveLength(1);
  });

  it.each<[string, Answer]>([
    ['the connection broke', 'refuse'],
    ['the server cannot tell', httpRefusal(504, 'outcome_unknown')],
    ['the server failed', httpRefusal(500, 'internal')],
    ['a proxy answered', { status: 502, body: undefined }],
    ['the answer makes no sense', { status: 200, body: 'done' }],
    ['no answer came', 'silence'],
  ])('may take effect later, and is not sent again: %s', async (_, answer) => {
    let sent = 0;
    const { client, world } = setUp((request) => {
      if (!isChange(request)) return undefined;
      sent++;
      return answer;
    });
    for (const timeoutMs of [3000, ...(answer === 'silence' ? [] : [Infinity])]) {
      sent = 0;
      const error = await world.failure(client.members.remove('n1', { timeoutMs }));
      expect(error).toMatchObject({ code: 'outcome_unknown', outcome: 'unknown', retryable: false });
      expect(error.message).toContain('list of members');
      expect(sent).toBe(1);
    }
    expect(world.clock.timers).toBe(0);
  });

  it('has an unknown outcome if its caller aborts, or if the client is closed', async () => {
    const { client, world } = setUp((request) => (isChange(request) ? 'silence' : undefined));
    const controller = new AbortController();
    const aborted = caught(client.members.remove('n1', { signal: controller.signal }));
    const closed = caught(client.members.remove('n2'));
    await world.clock.settle();
    controller.abort();
    expect(await aborted).toMatchObject({ code: 'aborted', outcome: 'unknown' });
    await client.close();
    expect(await closed).toMatchObject({ code: 'closed', outcome: 'unknown' });
    expect(await world.failure(client.members.list())).toMatchObject({ code: 'closed', outcome: 'none' });
  });
});

describe('waiting for a new member', () => {
  it("reports the member's progress until it becomes a voter", async () => {
    let reachable = true;
    const { client, model, world } = setUp(() => (reachable ? undefined : 'refuse'));
    const { id } = await world.until(client.members.add('n4:2'));
    const seen: JoinProgress[] = [];
    const waiting = client.members.untilVoter(id, { onProgress: (progress) => seen.push(progress) });
    await world.clock.settle();
    model.set(id, { match: 40 });
    await world.clock.advance(500);
    reachable = false;
    await world.clock.advance(6000);
    reachable = true;
    model.set(id, { role: 'voter', match: 100 });
    expect(await world.until(waiting)).toMatchObject({ id, role: 'voter', behind: 0 });
    expect(seen.map(({ member, failure }) => [member?.behind, failure?.code])).toEqual([
      [null, undefined],
      [60, undefined],
      [60, 'unavailable'],
    ]);
    expect(world.clock.timers).toBe(0);
  });

  it('ends if the member is removed, the deadline passes or the caller aborts', async () => {
    const { client, model, world } = setUp();
    const { id } = await world.until(client.members.add('n4:2'));
    expect(await world.failure(client.members.untilVoter(id, { timeoutMs: 700 }))).toMatchObject({
      code: 'timeout',
      message: `${id} did not become a voter within 700 ms`,
    });
    const controller = new AbortController();
    const aborted = caught(client.members.untilVoter(id, { signal: controller.signal }));
    await world.clock.settle();
    controller.abort();
    expect(await aborted).toMatchObject({ code: 'aborted', outcome: 'none' });
    const waiting = world.failure(client.members.untilVoter(id));
    await world.clock.settle();
    model.members.pop();
    expect(await waiting).toMatchObject({ code: 'member_not_found' });
  });
});

describe('a client with a custom fetchJson but no custom requestJson', () => {
  it('sends no real request, and reports that it needs requestJson', async () => {
    const world = new World();
    const client = world.client({ fetchJson: () => Promise.resolve({}) });
    const error = await world.failure(client.members.list());
    expect(error).toMatchObject({ code: 'unsupported', outcome: 'none' });
    expect(error.message).toContain('requestJson');
  });
});
