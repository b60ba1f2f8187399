import {
  DEFAULT_LIMITS,
  encodeCommand,
  encodeWatch,
  type ErrorReply,
  type Reply,
  type Request,
  type IdempotencyKey,
} from '@seaworthy/client/wire';
import { nodeId, term } from '@seaworthy/core';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { describe, expect, it, vi } from 'vitest';

import { alwaysWritable, type WhenWritable } from '../../admission/semaphore.ts';
import type { AccessChange } from '../../machine/access/changes.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { get, put, query, txn, watch } from '../../testing/access-needs.ts';
import { FakeNode, notLeader } from '../../testing/fake-node.ts';
import { Backups } from '../backups.ts';
import { KvService } from '../kv-service.ts';
import { Accounts } from './accounts.ts';
import type { AuditRecord } from './audit.ts';
import { hashOfSecret } from './authenticator.ts';
import type { Caller } from './caller.ts';
import { Passwords } from './passwords.ts';

const text = (value: string): Uint8Array => Buffer.from(value);
const STRANGER: Caller = { door: 'http', from: '10.0.0.1:1' };
const ROOT: Caller = { ...STRANGER, authorization: 'Bearer root.secret' };
const ANN: Caller = { ...STRANGER, authorization: 'Bearer ann.secret' };
const withPassword = (user: string, password: string, from = STRANGER.from): Caller => ({
  ...STRANGER,
  from,
  credentials: [user, password],
});
const codeOf = (reply: Reply): string => (reply.ok ? 'ok' : reply.refusal.code);
/** A hash that is cheap to check and matches no known password. */
const STORED = `scrypt$16$1$1$${'B'.repeat(22)}==$${'B'.repeat(43)}=`;

/** Creates a service in which the user `ann` may read and write the key `a`, and append to `w`. */
async function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const records: AuditRecord[] = [];
  const service = new KvService({
    stateMachine: machine,
    clock,
    limits: DEFAULT_LIMITS,
    settings: { ...INITIAL_SETTINGS, valueBytes: 100 },
    findUrl: () => null,
    audit: { write: (record) => records.push(record) },
    takesCertificates: () => false,
  });
  service.attach(node);
  clock.runDeferred();
  /** Lets the node run until `call` has settled, and returns `ok` or the error code. */
  const outcomeOf = async (call: Promise<unknown>): Promise<string> => {
    const outcomes: string[] = [];
    call.then(
      () => outcomes.push('ok'),
      (why: ErrorReply) => outcomes.push(why.code),
    );
    const step = (): string | undefined => {
      if (outcomes.length === 0) clock.runDeferred();
      return outcomes[0];
    };
    return await until('the call to end', step, { intervalMs: 0 });
  };
  const change = async (...changes: readonly AccessChange[]): Promise<void> => {
    for (const each of changes) expect(await outcomeOf(service.privileges.change(STRANGER, each))).toBe('ok');
  };
  const send = (
    request: Request,
    who: Caller,
    mark?: IdempotencyKey,
    whenWritable?: WhenWritable,
  ): Promise<Reply> =>
    new Promise((resolve) =>
      service.execute(encodeCommand(request, mark), resolve, { caller: who ?? 'trusted', whenWritable }),
    );
  const replies = async (...sent: readonly Promise<Reply>[]): Promise<Reply[]> => {
    await outcomeOf(Promise.all(sent));
    return await Promise.all(sent);
  };
  const token = { do: 'add-token', hash: hashOfSecret('secret'), ttlMs: null, note: '' } as const;
  const permissions = ['a', 'w'].map((key) => ({
    key: btoa(key),
    end: null,
    read: key === 'a',
    write: true,
  }));
  await change(
    { do: 'set-role', name: 'r', permissions },
    { do: 'set-user', name: 'root', roles: ['root'] },
    { do: 'set-user', name: 'ann', roles: ['r'], password: STORED },
    { ...token, id: 'root', user: 'root' },
    { ...token, id: 'ann', user: 'ann' },
    { do: 'enable' },
  );
  records.length = 0;
  const accounts = new Accounts(service.privileges, machine, new SeededRandom(1));
  return { clock, machine, node, service, accounts, records, outcomeOf, change, send, replies };
}

describe('access control while a request is in flight', () => {
  it('does not let another user take a sequence number in a session that is being opened', async () => {
    const { machine, send, replies } = await setUp();
    const mark = { session: machine.lastIndex + 1, sequence: 1, floor: 1 };
    const raced = await replies(send({ op: 'open-session' }, ROOT), send(txn(put), ANN, mark));
    expect(raced.map(codeOf)).toEqual(['ok', 'session_expired']);
    await replies(send({ op: 'put', key: text('b'), value: text('1') }, ROOT, mark));
    expect(machine.get(text('b')).succeeded).toBe(true);
  });

  it('refuses to revoke a lease that has just gained a key which the user may not write', async () => {
    const { machine, service, send, replies } = await setUp();
    await replies(send(txn({ do: 'grant', lease: 7, ttlMs: 60_000 }), ANN));
    const sent: Promise<Reply>[] = [];
    service.together(() =>
      sent.push(
        send(txn({ ...put, key: text('b'), lease: 7 }), ROOT),
        send(txn({ do: 'revoke', lease: 7 }), ANN),
      ),
    );
    expect([(await replies(...sent)).map(codeOf), machine.keys]).toEqual([['ok', 'permission_denied'], 1]);
  });

  it('refuses a write that follows the revocation of its token', async () => {
    const { service, send, replies } = await setUp();
    void service.privileges.change(ROOT, { do: 'delete-token', id: 'ann' });
    expect((await replies(send(txn(put), ANN))).map(codeOf)).toEqual(['unauthenticated']);
  });

  it('refuses a query whose permission was revoked while it was queued', async () => {
    const { change, send, replies, clock } = await setUp();
    const turns: Parameters<WhenWritable>[0][] = [];
    const waiting = send(query(get), ANN, undefined, (run) => turns.push(run));
    clock.runDeferred();
    await change({ do: 'set-user', name: 'ann', roles: [] });
    for (const run of turns) run(true);
    expect((await replies(waiting)).map(codeOf)).toEqual(['permission_denied']);
  });

  it('does not let an anonymous request create a root user if access control is turned on midway', async () => {
    const { accounts, change, outcomeOf, machine } = await setUp();
    await change({ do: 'disable' });
    using hash = vi.spyOn(Passwords.prototype, 'hash');
    hash.mockImplementation(() => change({ do: 'enable' }).then(() => STORED));
    const made = accounts.setUser(STRANGER, { name: 'x', password: 'long enough', roles: ['root'] });
    expect([await outcomeOf(made), machine.access.users.has('x')]).toEqual(['unauthenticated', false]);
  });

  it('makes a follower catch up before it concludes that access control is off', async () => {
    const { service, node, change, outcomeOf } = await setUp();
    await change({ do: 'disable' });
    node.emit({ type: 'role', role: 'follower', leader: 'n2', term: 2 } as never);
    void service.privileges.change(ROOT, { do: 'enable' });
    expect(await outcomeOf(service.privileges.requireRoot(STRANGER, 'member-remove'))).toBe(
      'unauthenticated',
    );
  });

  it('makes a leader catch up too, if a distant follower may have acknowledged that access control is on', async () => {
    const { service, node, change, outcomeOf } = await setUp();
    await change({ do: 'disable' });
    node.mayBeOvertaken = true;
    void service.privileges.change(ROOT, { do: 'enable' });
    expect(await outcomeOf(service.privileges.requireRoot(STRANGER, 'member-remove'))).toBe(
      'unauthenticated',
    );
  });

  it('makes such a leader catch up before it refuses a new token', async () => {
    const { clock, service, node, outcomeOf } = await setUp();
    node.held = node.mayBeOvertaken = true;
    const token = {
      do: 'add-token',
      id: 'new',
      user: 'ann',
      hash: hashOfSecret('secret'),
      ttlMs: null,
      note: '',
    } as const;
    void service.privileges.change(STRANGER, token);
    clock.runDeferred();
    const outcome = outcomeOf(
      service.privileges.requireUser({ ...STRANGER, authorization: 'Bearer new.secret' }),
    );
    node.release();
    expect(await outcome).toBe('ok');
  });

  it('verifies a wrong password only once, even if other users change meanwhile', async () => {
    const { service, change } = await setUp();
    using fits = vi.spyOn(Passwords.prototype, 'fits');
    fits.mockImplementationOnce(() => change({ do: 'set-user', name: 'other' }).then(() => false));
    expect(await service.privileges.userOf(withPassword('ann', 'wrong'))).toBeNull();
    expect(fits).toHaveBeenCalledOnce();
  });
});

describe('changes of credentials', () => {
  it('a user who logged in with a token cannot set a password', async () => {
    const { accounts, outcomeOf, records } = await setUp();
    using hash = vi.spyOn(Passwords.prototype, 'hash');
    hash.mockResolvedValue(STORED);
    expect(await outcomeOf(accounts.setUser(ANN, { name: 'ann', password: 'long enough' }))).toBe(
      'permission_denied',
    );
    expect(records).toMatchObject([{ user: 'ann', op: 'set-user', result: 'permission_denied' }]);
  });

  it('the last token of the last root user cannot be deleted', async () => {
    const { accounts, outcomeOf } = await setUp();
    expect(await outcomeOf(accounts.deleteToken(ROOT, 'root'))).toBe('root_required');
  });
});

it('a refusal does not reveal the length of a value to a user who appends to it', async () => {
  const { send, replies } = await setUp();
  await replies(send({ op: 'put', key: text('w'), value: new Uint8Array(77) }, ROOT));
  const more = { key: text('w'), value: new Uint8Array(100) };
  const refused = await replies(
    send({ op: 'append', ...more }, ANN),
    send(txn({ do: 'append', ...more, previous: false }), ANN),
  );
  expect(refused.map(codeOf)).toEqual(['value_too_large', 'value_too_large']);
  expect(JSON.stringify(refused)).not.toContain('77');
});

it('a login does not have to wait behind a queue of wrong passwords from another address', async () => {
  const { accounts } = await setUp();
  const outcomes: string[] = [];
  const logIn = (caller: Caller, name: string): Promise<unknown> =>
    accounts.login(caller, 1_000).then(
      () => outcomes.push(name),
      (why: ErrorReply) => outcomes.push(`${name} ${why.code}`),
    );
  const guesses = Array.from({ length: 70 }, (_, at) => logIn(withPassword('ann', `guess ${at}`), 'guess'));
  await Promise.all([...guesses, logIn(withPassword('ann', 'first', '10.0.0.2:1'), 'first')]);
  expect(outcomes.filter((each) => each !== 'guess busy').indexOf('first')).toBe(2);
});

describe('the audit log', () => {
  it('records every failed login, with the claimed user if that user exists', async () => {
    const { accounts, service, records, outcomeOf } = await setUp();
    await outcomeOf(accounts.login(withPassword('ann', 'wrong'), 1_000));
    await outcomeOf(accounts.show({ ...STRANGER, authorization: 'Bearer ann.wrong' }));
    await outcomeOf(accounts.show(STRANGER));
    const watched = encodeCommand({ op: 'watch', body: encodeWatch({ ...watch, waitMs: 60_000 }) });
    service
      .openWatch(watched, () => undefined, {
        caller: { ...STRANGER, authorization: 'Bearer wrong' },
        whenWritable: alwaysWritable,
      })
      ?.end();
    expect(records.map(({ op, user, claimedUser, result }) => [op, user, claimedUser, result])).toEqual([
      ['login', null, 'ann', 'unauthenticated'],
      ['login', null, undefined, 'unauthenticated'],
      ['watch', null, undefined, 'unauthenticated'],
    ]);
  });

  it('records every backup, and who turned access control off', async () => {
    const { accounts, service, machine, clock, records, outcomeOf } = await setUp();
    const backups = new Backups(service, machine, clock, new SeededRandom(1));
    await outcomeOf(backups.begin(ANN, false));
    await outcomeOf(backups.begin(ROOT, false));
    await outcomeOf(accounts.enable(ROOT, false));
    expect(records.map(({ op, user, result }) => [op, user, result])).toEqual([
      ['backup', 'ann', 'permission_denied'],
      ['backup', 'root', 'ok'],
      ['disable', 'root', 'ok'],
    ]);
  });
});

describe('a leader that does not know yet that it was deposed', () => {
  const write = (key: string): Request => ({ op: 'put', key: text(key), value: text('v') });

  it('does not deny a write for lack of rights, because its successor may have issued the token or granted the right', async () => {
    const { node, send, replies } = await setUp();
    node.error = notLeader('n2');
    const newcomer: Caller = { ...STRANGER, authorization: 'Bearer new.secret' };
    const answers = await replies(send(write('a'), newcomer), send(write('b'), ANN));
    expect(answers.map(codeOf)).toEqual(['not_leader', 'not_leader']);
  });

  it("refuses to list users, because its successor may have revoked the caller's token", async () => {
    const { node, accounts, outcomeOf } = await setUp();
    node.error = notLeader('n2');
    expect(await outcomeOf(accounts.users(ROOT))).toBe('not_leader');
  });

  it('asks the client to retry a write if the permission for it takes effect during the read barrier', async () => {
    const { clock, node, service, send, replies } = await setUp();
    node.held = true;
    const permission = { key: btoa('b'), end: null, read: true, write: true };
    const granted = service.privileges.change(STRANGER, { do: 'set-permission', name: 'r', permission });
    clock.runDeferred();
    const sent = send(write('b'), { ...ANN, door: 'lines' });
    node.release();
    await granted;
    expect((await replies(sent)).map(codeOf)).toEqual(['busy']);
    expect((await replies(send(write('b'), { ...ANN, door: 'lines' }))).map(codeOf)).toEqual(['ok']);
  });
});

describe('a member that lags', () => {
  it('lets a user change their own password, even if access control is turned on during the request', async () => {
    const { node, service, accounts, outcomeOf, change } = await setUp();
    const password = await new Passwords().hash('second password', new Uint8Array(16));
    await change({ do: 'set-user', name: 'ann', password }, { do: 'disable' });
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    const userOf = service.privileges.userOf.bind(service.privileges);
    vi.spyOn(service.privileges, 'userOf').mockImplementation((caller) => {
      void service.privileges.change(STRANGER, { do: 'enable' });
      return userOf(caller);
    });
    const own = { name: 'ann', password: 'third password' };
    expect(await outcomeOf(accounts.setUser(withPassword('ann', 'second password'), own))).toBe('ok');
  });

  it('lets a user change their password, even if the member learns the current password only by catching up', async () => {
    const { clock, node, service, accounts, outcomeOf } = await setUp();
    const password = await new Passwords().hash('second password', new Uint8Array(16));
    node.held = true;
    const earlier = service.privileges.change(STRANGER, { do: 'set-user', name: 'ann', password });
    clock.runDeferred();
    const read = vi.spyOn(node, 'read');
    const own = accounts.setUser(withPassword('ann', 'second password'), {
      name: 'ann',
      password: 'third password',
    });
    await until('a read barrier', () => read.mock.calls.length > 0, { intervalMs: 0 });
    node.release();
    await earlier;
    expect(await outcomeOf(own)).toBe('ok');
  });
});

describe('access control that is turned on while a password is checked', () => {
  it('does not let a wrong password open a session', async () => {
    const { clock, machine, service, change, send, replies } = await setUp();
    await change({ do: 'disable' });
    const opened = send({ op: 'open-session' }, withPassword('ann', 'wrong password'));
    const enabled = service.privileges.change(STRANGER, { do: 'enable' });
    clock.runDeferred();
    await enabled;
    expect((await replies(opened)).map(codeOf)).toEqual(['busy']);
    expect(machine.sessions).toBe(0);
  });
});

describe('a follower that forwards a write', () => {
  const NATIVE: Caller = { ...ANN, door: 'websocket' };

  async function following() {
    const parts = await setUp();
    const { clock, node, service, change } = parts;
    const token = { do: 'add-token', user: 'ann', hash: hashOfSecret('secret'), note: '' } as const;
    await change({ ...token, id: 'login', ttlMs: 60_000, password: STORED });
    node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    const forward = (caller: Caller): Promise<Reply> => {
      const command = encodeCommand({ op: 'put', key: text('a'), value: text('v') });
      const reply = new Promise<Reply>((resolve) =>
        service.execute(command, resolve, { caller, forwardWrites: true }),
      );
      clock.runDeferred();
      return reply;
    };
    return { ...parts, forward };
  }

  it.each([
    ['does not ask the leader first for a native client', NATIVE, 0],
    ['does not ask the leader first for an HTTP client', ANN, 0],
    [
      'asks the leader first for a client of the line protocol, which would not retry',
      { ...ANN, door: 'lines' as const },
      1,
    ],
    [
      'asks the leader first for a login, which may have expired',
      { ...NATIVE, authorization: 'Bearer login.secret' },
      1,
    ],
  ])('%s', async (_, caller, barriers) => {
    const { node, forward, replies } = await following();
    using read = vi.spyOn(node, 'read');
    expect((await replies(forward(caller))).map(codeOf)).toEqual(['ok']);
    expect(read).toHaveBeenCalledTimes(barriers);
  });

  it('has it refused if its token was revoked by an entry that the follower had not applied', async () => {
    const { clock, machine, node, service, forward, replies } = await following();
    node.held = true;
    void service.privileges.change(ROOT, { do: 'delete-token', id: 'ann' });
    clock.runDeferred();
    const sent = forward(NATIVE);
    expect(machine.access.tokens.get('ann')).toBeDefined();
    node.release();
    expect([(await replies(sent)).map(codeOf), machine.revision]).toEqual([['unauthenticated'], 0]);
  });
});

describe('a server that has not applied an acknowledged change of rights', () => {
  const grant = { key: btoa('b'), end: null, read: true, write: true };

  async function lagging(role: 'leader' | 'new leader' | 'follower', change: AccessChange) {
    const parts = await setUp();
    const { clock, node, service, send, replies } = parts;
    await replies(...['a', 'b'].map((key) => send({ op: 'put', key: text(key), value: text('v') }, ROOT)));
    const follow = (): void =>
      node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
    if (role === 'follower') follow();
    node.held = true;
    node.mayBeOvertaken = role === 'leader';
    void service.privileges.change(ROOT, change);
    clock.runDeferred();
    if (role === 'new leader') {
      follow();
      node.emit({ type: 'role', role: 'leader', term: term(3), leader: node.id });
    }
    const ask = async (request: Request): Promise<string[]> => {
      const sent = send(request, ANN);
      clock.runDeferred();
      node.release();
      return (await replies(sent)).map(codeOf);
    };
    return ask;
  }
  const history = (key: string): Request => {
    const range = { key: text(key), end: null };
    return {
      op: 'watch',
      body: encodeWatch({ range, since: 1, waitMs: 1_000, previous: false, only: 'all' }),
    };
  };

  it.each(['leader', 'new leader'] as const)('shows a revoked token no history, as a %s', async (role) => {
    const ask = await lagging(role, { do: 'delete-token', id: 'ann' });
    expect(await ask(history('a'))).toEqual(['unauthenticated']);
  });

  it.each(['leader', 'new leader', 'follower'] as const)(
    'does not deny a watch that was just allowed, as a %s',
    async (role) => {
      const ask = await lagging(role, { do: 'set-role', name: 'r', permissions: [grant] });
      expect(await ask(history('b'))).toEqual(['ok']);
    },
  );

  it('carries out an HTTP write that was just allowed', async () => {
    const ask = await lagging('leader', { do: 'set-role', name: 'r', permissions: [grant] });
    expect(await ask({ op: 'put', key: text('b'), value: text('v') })).toEqual(['ok']);
  });
});
