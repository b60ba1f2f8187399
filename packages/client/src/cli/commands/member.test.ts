import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { JsonAnswer, JsonRequest } from '../../system/ports.ts';
import { FakeServer } from '../../testing/fake-server.test.support.ts';
import { httpRefusal, MemberModel } from '../../testing/member-model.test.support.ts';
import { listen, type Listening } from '../../testing/web-socket-server.test.support.ts';
import { untilShown } from '../../testing/until-shown.test.support.ts';
import { runProgram, type Run } from '../run-program.test.support.ts';

const NEW = 'n4..00000001';

let model: MemberModel;
let answer: (request: JsonRequest) => JsonAnswer;
let listening: Listening;

beforeEach(async () => {
  model = new MemberModel('n1', 'n2', 'n3');
  answer = (request) => model.answer(request);
  listening = await listen(
    new FakeServer('n1'),
    () => statusOf('n1'),
    (request) => answer(request),
  );
});

afterEach(async () => {
  await listening[Symbol.asyncDispose]();
});

const run = (options: Run) => runProgram({ endpoints: listening.endpoint, ...options });
const cli = (...args: string[]) => run({ args: ['member', ...args] });

/** The new member has caught up after this many requests for the member list. */
function catchUpAfter(questions: number): void {
  answer = (request) => {
    if (request.method === 'GET' && model.members.some(({ id }) => id === NEW) && questions-- === 0)
      model.set(NEW, { role: 'voter', match: 100 });
    return model.answer(request);
  };
}

function statusOf(node: string): object {
  return { node, role: 'follower', term: 3, leader: 'n1', commit: 12, applied: 11, last: 13 };
}

describe('member', () => {
  it('list shows all members', async () => {
    model.set('n2', { match: null, active: false });
    model.set('n3', { role: 'learner', match: 7, last: 12_345, peerAddress: null });
    expect((await cli('list')).stdout.split('\n')).toEqual([
      'ID  ROLE     LEADER  ADDRESS  BEHIND',
      'n1  voter    *       n1:2     0',
      'n2  voter            n2:2     ?, silent',
      'n3  learner          -        12,338',
      '',
    ]);
    expect(JSON.parse((await cli('list', '--json')).stdout)).toMatchObject({
      cluster: 'test',
      leader: 'n1',
      members: [{ id: 'n1', leader: true }, { behind: null }, { role: 'learner', match: 7 }],
    });
  });

  it('add waits until the new member votes, and shows its progress', async () => {
    catchUpAfter(1);
    const { code, stdout, stderr } = await cli('add', 'n4:7500');
    expect([code, stdout]).toEqual([0, `${NEW} votes now\n`]);
    expect(stderr).toBe(`${NEW} is catching up: 0 of 100 log entries (0 %)\n`);
    expect(model.bodies).toEqual([{ address: 'n4:7500', role: 'voter' }]);
  });

  it('add redraws its progress line on a terminal, and prints only the result with --json', async () => {
    catchUpAfter(1);
    const { stderr } = await run({ args: ['member', 'add', 'n4:7500'], tty: true });
    const [nothing, line, end] = stderr.split('\r\u001b[K');
    expect([nothing, end]).toEqual(['', '']);
    expect(line).toContain(`${NEW} is catching up: 0 of 100 log entries (0 %)`);
    await cli('remove', NEW);
    model = new MemberModel('n1', 'n2', 'n3');
    catchUpAfter(1);
    const json = await cli('--json', 'add', 'n4:7500');
    expect(JSON.parse(json.stdout)).toMatchObject({ member: { id: NEW, role: 'voter' } });
    expect(json.stderr).toBe('');
  });

  it('add --unstarted adds a node that will be started later', async () => {
    const { code, stdout } = await cli('add', 'n4:7500', '--unstarted');
    expect([code, stdout]).toEqual([
      0,
      'unstarted-voter..00000001 was added. Start its node with --wait-to-be-added and the peer address n4:7500\n',
    ]);
    expect(model.bodies).toEqual([{ address: 'n4:7500', role: 'voter', unstarted: true }]);
    expect((await cli('list')).stdout).toMatch(/n4:7500 +not started yet/);
  });

  it('add --no-wait returns without waiting', async () => {
    const { code, stdout } = await cli('add', 'n4:7500', '--no-wait', '--replaces', 'n3');
    expect([code, stdout]).toEqual([0, `${NEW} was added and will vote once it has all data\n`]);
    expect(model.bodies).toEqual([{ address: 'n4:7500', role: 'voter', replaces: 'n3' }]);
    expect((await cli('add', 'n5:7500', '--learner')).stdout).toContain(
      'seaworthy member promote n5..00000002',
    );
  });

  it('add can be interrupted with Ctrl-C, since the cluster continues the change', async () => {
    let interrupt: (() => void) | undefined;
    answer = (request) => {
      if (interrupt !== undefined) setImmediate(interrupt);
      return model.answer(request);
    };
    const args = ['member', 'add', 'n4:7500'];
    const { code, stdout } = await run({ args, onInterruptible: (given) => (interrupt = given) });
    expect([code, stdout]).toEqual([130, `${NEW} was added and will vote once it has all data\n`]);
  });

  it('replace adds a new member in place of an old one', async () => {
    catchUpAfter(0);
    expect(await cli('replace', 'n3', 'n4:7500')).toMatchObject({ code: 0, stdout: `${NEW} votes now\n` });
    expect(model.bodies).toEqual([{ address: 'n4:7500', role: 'voter', replaces: 'n3' }]);
  });

  it('remove, promote and move-leader report the resulting voters or leader', async () => {
    model.set('n3', { role: 'learner' });
    expect((await cli('promote', 'n3')).stdout).toBe('n3 votes now; voters are n1, n2, n3\n');
    expect((await cli('remove', 'n2')).stdout).toBe('removed n2; voters are n1, n3\n');
    expect((await cli('move-leader')).stdout).toBe('n3 leads now\n');
    expect(JSON.parse((await cli('move-leader', 'n1', '--json')).stdout)).toEqual({ leader: 'n1' });
  });

  it('fails with the message of the server', async () => {
    expect(await cli('remove', 'n9')).toMatchObject({
      code: 1,
      stdout: '',
      stderr: 'error: no member is called n9 (member_not_found)\n',
    });
    answer = () => httpRefusal(404, 'not_found');
    expect(await cli('list')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/old release .*upgrade it first \(unsupported\)\n$/) as string,
    });
  });

  it.each<[string[], RegExp]>([
    [['add'], /missing required argument 'address'/],
    [['add', 'n4'], /host:port/],
    [['add', 'http://n4:7400'], /host:port/],
    [['add', 'n4:7500', 'n5:7500'], /too many arguments/],
    [['remove', ''], /id or name/],
    [['replace', 'n3'], /missing required argument 'address'/],
    [['replace', 'n4:7500', 'n3'], /host:port/],
    [['delete', 'n3'], /unknown command 'delete'/],
  ])('%j is a usage error', async (args, message) => {
    const { code, stdout, stderr } = await cli(...args);
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toMatch(message);
    expect(model.asked).toEqual([]);
  });

  it('prints its help if no subcommand is given', async () => {
    const { code, stderr } = await cli();
    expect(code).toBe(2);
    expect(stderr).toContain('replace [options] <old> <address>');
  });

  it('is available in the interactive prompt', async () => {
    const { code, stdout } = await run({ args: [], stdin: 'member move-leader n2\nmember list' });
    expect(code).toBe(0);
    expect(stdout).toMatch(/^n2 leads now\nID .*\nn1 .*\nn2 +voter +\* /);
    await run({
      args: [],
      tty: true,
      type: async (keys, screen) => {
        await untilShown(screen, 'seaworthy> ');
        keys.write('mem\t');
        await untilShown(screen, 'member ');
        keys.write('mo\t');
        await untilShown(screen, 'move-leader ');
        keys.write('n3\r');
        await untilShown(screen, 'n3 leads now');
        keys.write('exit\r');
      },
    });
  });
});

describe('doctor', () => {
  it('reports why one server cannot reach another member', async () => {
    for (const id of ['n1', 'n2', 'n3']) model.set(id, { clientUrl: 'http://127.0.0.1:1' });
    const silent = { code: 'node_unreachable', error: 'n3 does not answer n1: timed out', askedBy: 'n1' };
    answer = (request) => {
      const id = /members\/(\w+)\/status$/.exec(request.url)?.[1];
      if (id === undefined) return model.answer(request);
      return id === 'n3' ? { status: 503, body: silent } : { status: 200, body: { status: statusOf(id) } };
    };
    const { stdout } = await run({ args: ['doctor'] });
    expect(stdout).toMatch(
      /BAD +nodes +n3 does not answer: .*ECONNREFUSED.*; n3 does not answer n1: timed out\./,
    );
  });
});

describe('status', () => {
  it('also shows members that are not among the endpoints', async () => {
    await using second = await listen(new FakeServer('n2'), () => statusOf('n2'));
    model.set('n1', { clientUrl: 'http://another-name-of-n1:1' });
    model.set('n2', { clientUrl: `http://${second.endpoint}` });
    model.set('n3', { clientUrl: null });
    const { code, stdout } = await run({ args: ['status'] });
    expect(code).toBe(0);
    const lines = stdout.split('\n').map((line) => line.split(/ {2,}/));
    expect(lines[1]?.slice(0, 2)).toEqual([listening.endpoint, 'n1']);
    expect(lines[2]?.slice(0, 2)).toEqual([second.endpoint, 'n2']);
    expect(lines[3]).toEqual(['n3', 'unreachable: no server knows its client address']);
    expect(lines).toHaveLength(5);
  });

  it("fetches a member's status through the endpoint if the member cannot be asked directly", async () => {
    model.set('n2', { clientUrl: `http://${listening.endpoint}` });
    model.set('n3', { clientUrl: null });
    answer = (request) => {
      const id = /members\/(\w+)\/status$/.exec(request.url)?.[1];
      return id === undefined ? model.answer(request) : { status: 200, body: { status: statusOf(id) } };
    };
    const { stdout } = await run({ args: ['status'] });
    expect(
      stdout
        .split('\n')
        .slice(1, -1)
        .map((line) => line.split(/ {2,}/).slice(0, 2)),
    ).toEqual([
      [listening.endpoint, 'n1'],
      [`via ${listening.endpoint}`, 'n2'],
      [`via ${listening.endpoint}`, 'n3'],
    ]);
  });

  it('names a member that does not answer', async () => {
    model.members.pop();
    model.set('n2', { clientUrl: 'http://127.0.0.1:1' });
    for (const endpoints of [listening.endpoint, `${listening.endpoint},127.0.0.1:1`]) {
      const { stdout } = await run({ args: ['status'], endpoints });
      expect(stdout).toMatch(/\n127\.0\.0\.1:1 +unreachable: .*ECONNREFUSED.* \(n2\)\n$/);
      const json = await run({ args: ['status', '--json'], endpoints });
      expect(JSON.parse(json.stdout)).toMatchObject({
        servers: [{ node: 'n1' }, { node: 'n2', reachable: false, code: 'unavailable' }],
      });
    }
  });
});
