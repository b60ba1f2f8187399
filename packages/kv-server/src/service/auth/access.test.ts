import {
  DEFAULT_LIMITS,
  encodeCommand,
  encodeWatch,
  type Reply,
  type Request,
  type IdempotencyKey,
} from '@seaworthy/client/wire';
import { SeededRandom, VirtualClock } from '@seaworthy/core/testing';
import { describe, expect, it, vi } from 'vitest';

import { alwaysWritable } from '../../admission/semaphore.ts';
import type { AccessChange, PermissionText } from '../../machine/access/changes.ts';
import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { get, NEEDS, put, query, txn, watch } from '../../testing/access-needs.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { KvService } from '../kv-service.ts';
import { refusal } from '../refusals.ts';
import { AccessGuard } from './access-guard.ts';
import { Accounts } from './accounts.ts';
import type { AuditRecord } from './audit.ts';
import { hashOfSecret } from './authenticator.ts';
import type { Caller } from './caller.ts';

const text = (value: string): Uint8Array => Buffer.from(value);
const base64 = (value: string): string => Buffer.from(value).toString('base64');
const caller = (certificate?: string): Caller => ({ door: 'http', from: '10.0.0.1:1', certificate });
const HOST = caller();
const permit = (name: string, right: 'read' | 'write', end: string | null = null): PermissionText => ({
  key: base64(name),
  end: end === null ? null : base64(end),
  read: right === 'read',
  write: right === 'write',
});

async function setUp() {
  const clock = new VirtualClock();
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, clock);
  const records: AuditRecord[] = [];
  const options = { limits: DEFAULT_LIMITS, settings: INITIAL_SETTINGS, findUrl: () => null };
  const audit = { write: (record: AuditRecord) => records.push(record) };
  const service = new KvService({ stateMachine: machine, clock, ...options, audit });
  service.attach(node);
  clock.runDeferred();
  const change = async (...changes: readonly AccessChange[]): Promise<void> => {
    for (const each of changes) {
      const done = service.privileges.change(HOST, each);
      clock.runDeferred();
      await done;
    }
  };
  const ask = (request: Request, who?: Caller, mark?: IdempotencyKey): Reply => {
    const replies: Reply[] = [];
    service.execute(encodeCommand(request, mark), (reply) => replies.push(reply), {
      caller: who ?? 'trusted',
    });
    clock.runDeferred();
    expect(replies).toHaveLength(1);
    return replies[0] as Reply;
  };
  const codeOf = (reply: Reply): string => (reply.ok ? 'ok' : reply.refusal.code);
  await change({ do: 'set-user', name: 'root', roles: ['root'] }, { do: 'enable' });
  records.length = 0;
  return { clock, machine, node, service, records, change, ask, codeOf };
}

describe('the context of a request', () => {
  const write = (): Uint8Array => encodeCommand(txn(put));
  const watched = (): Uint8Array => encodeCommand({ op: 'watch', body: encodeWatch(watch) });

  it.each([undefined, null, true, {}, { caller: undefined }, { caller: null }, { caller: 'root' }])(
    'is refused if it names no valid caller: %j',
    async (context) => {
      const { service, clock, machine } = await setUp();
      const { revision } = machine;
      const respond = vi.fn();
      expect(() => service.execute(write(), respond, context as never)).toThrow(/expected context\.caller/);
      expect(() => service.openWatch(watched(), respond, context as never)).toThrow(
        /expected context\.caller/,
      );
      clock.runDeferred();
      expect(respond).not.toHaveBeenCalled();
      expect([machine.revision, service.watching]).toEqual([revision, 0]);
    },
  );

  it('allows the trusted caller to do everything, and a caller without credentials to do nothing', async () => {
    const { service, clock, codeOf } = await setUp();
    const codes: string[] = [];
    const respond = (reply: Reply): void => void codes.push(codeOf(reply));
    service.execute(write(), respond, { caller: caller() });
    service.execute(write(), respond, { caller: 'trusted' });
    clock.runDeferred();
    expect(codes).toEqual(['unauthenticated', 'ok']);
  });
});

describe('access control', () => {
  it.each(NEEDS)(
    'allows a request only if the user has every required right: %s',
    async (_, request, rights) => {
      const all = await setUp();
      const { ask, change, codeOf, machine } = all;
      const root = caller('root');
      ask(txn({ do: 'grant', lease: 7, ttlMs: 60_000 }), root);
      ask(txn({ ...put, value: text('5'), lease: 7 }), root);
      const others = [permit('b', 'read'), permit('b', 'write')];
      const has = async (...granted: readonly ('read' | 'write')[]): Promise<void> => {
        const permissions = [...others, ...granted.map((right) => permit('a', right))];
        await change(
          { do: 'set-role', name: 'some', permissions },
          { do: 'set-user', name: 'u', roles: ['some'] },
        );
      };
      const { revision } = machine;
      for (const missing of rights) {
        await has(...(['read', 'write'] as const).filter((right) => right !== missing));
        expect(codeOf(ask(request, caller('u')))).toBe('permission_denied');
        expect(all.records.at(-1)).toMatchObject({
          user: 'u',
          from: '10.0.0.1:1',
          result: 'permission_denied',
        });
      }
      expect(codeOf(ask(request, caller()))).toBe('unauthenticated');
      expect(machine.revision).toBe(revision);
      await has(...rights);
      expect(codeOf(ask(request, caller('u')))).toBe('ok');
      expect(JSON.stringify(all.records)).not.toMatch(/value/);
    },
  );

  it('requires the right on every key of a range, which may come from several permissions', async () => {
    const { ask, change, codeOf } = await setUp();
    const read = (from: string, to: string): Request =>
      query({ ...get, range: { key: text(from), end: text(to) } });
    const permissions = [permit('a', 'read', 'c'), permit('b', 'read', 'e'), permit('f', 'read', 'g')];
    await change({ do: 'set-role', name: 'r', permissions }, { do: 'set-user', name: 'u', roles: ['r'] });
    const results = [read('a', 'e'), read('a', 'b'), read('a', 'f'), read('d', 'g'), read('a', '')];
    expect(results.map((each) => codeOf(ask(each, caller('u'))))).toEqual([
      'ok',
      'ok',
      'permission_denied',
      'permission_denied',
      'permission_denied',
    ]);
  });

  it('ends a watch whose client has lost the right to read its keys', async () => {
    const { change, clock, service, ask } = await setUp();
    const permissions = [permit('a', 'read')];
    await change({ do: 'set-role', name: 'r', permissions }, { do: 'set-user', name: 'u', roles: ['r'] });
    const heard: [string, boolean][] = [];
    const body = encodeWatch({ ...watch, waitMs: 60_000, stays: true });
    service.openWatch(
      encodeCommand({ op: 'watch', body }),
      (reply, hasMore) => heard.push([reply.ok ? 'ok' : reply.refusal.code, hasMore]),
      { caller: caller('u') },
    );
    const root = caller('root');
    ask({ op: 'put', key: text('a'), value: text('1') }, root);
    clock.runDeferred();
    expect(heard).toEqual([['ok', true]]);
    await change({ do: 'set-user', name: 'u', roles: [] });
    ask({ op: 'put', key: text('a'), value: text('secret') }, root);
    clock.runDeferred();
    expect(heard).toEqual([
      ['ok', true],
      ['permission_denied', false],
    ]);
    ask({ op: 'put', key: text('a'), value: text('more') }, root);
    clock.runDeferred();
    expect(heard).toHaveLength(2);
  });

  it('sends a watch no progress notification that would skip changes that were withheld from it', async () => {
    const { service, ask } = await setUp();
    const heard: string[] = [];
    service.openWatch(
      encodeCommand({ op: 'watch', body: encodeWatch({ ...watch, waitMs: 60_000, stays: true }) }),
      (reply) => heard.push(reply.ok ? 'ok' : reply.refusal.code),
      { caller: caller('root') },
    );
    using judge = vi.spyOn(AccessGuard.prototype, 'judge');
    judge.mockImplementationOnce((_who, _what, done) => done(refusal('busy', 'too many passwords')));
    ask({ op: 'put', key: text('a'), value: text('1') });
    expect(heard).toEqual(['busy']);
  });

  it('does not reveal the answers in the session of another user', async () => {
    const { ask, change, codeOf } = await setUp();
    await change(
      { do: 'set-role', name: 'r', permissions: [permit('b', 'write')] },
      { do: 'set-user', name: 'u', roles: ['r'] },
    );
    const opened = ask({ op: 'open-session' }, caller('root'));
    const session = opened.ok ? opened.answer.session : 0;
    expect(session).toBeGreaterThan(0);
    const mark = { session, sequence: 1, floor: 1 };
    expect(codeOf(ask(txn(put, get), caller('root'), mark))).toBe('ok');
    const stolen = ask({ op: 'put', key: text('b'), value: text('1') }, caller('u'), mark);
    expect(codeOf(stolen)).toBe('session_expired');
    expect(codeOf(ask({ op: 'close-session' }, caller('u'), mark))).toBe('session_expired');
  });

  it('lets a user keep a session that was opened before access control was turned on', async () => {
    const { ask, change, codeOf } = await setUp();
    await change(
      { do: 'set-role', name: 'r', permissions: [permit('a', 'write')] },
      { do: 'set-user', name: 'u', roles: ['r'] },
      { do: 'disable' },
    );
    const sessions = [caller('u'), caller()].map((who) => {
      const opened = ask({ op: 'open-session' }, who);
      return opened.ok ? opened.answer.session : 0;
    });
    await change({ do: 'enable' });
    const put: Request = { op: 'put', key: text('a'), value: text('1') };
    const codes = sessions.map((session) =>
      codeOf(ask(put, caller('u'), { session, sequence: 1, floor: 1 })),
    );
    expect(codes).toEqual(['ok', 'session_expired']);
  });

  it('does not take different bytes for the same password', async () => {
    const { clock, change, machine, service } = await setUp();
    const accounts = new Accounts(service.privileges, machine, new SeededRandom(1));
    const stored = await service.privileges.passwords.hash('W\uFFFDrtchen', Buffer.alloc(16, 1));
    await change({ do: 'set-user', name: 'u', password: stored });
    const authorization = `Basic ${Buffer.from('u:Wörtchen', 'latin1').toString('base64')}`;
    expect(await service.privileges.userOf({ ...HOST, authorization })).toBeNull();
    for (const password of ['W\uFFFDrtchen', 'W\ud800rtchen']) {
      const setting = accounts.setUser(caller('root'), { name: 'v', password });
      const refused = expect(setting).rejects.toMatchObject({ code: 'invalid_request' });
      clock.runDeferred();
      await refused;
    }
  });

  it('accepts passwords and tokens for as long as they are valid', async () => {
    const { clock, change, machine, service } = await setUp();
    const password = await service.privileges.passwords.hash('correct horse', Buffer.alloc(16, 1));
    await change({ do: 'set-user', name: 'u', password, roles: ['root'] });
    const basic = (user: string, secret: string): Caller => {
      return { ...HOST, authorization: `Basic ${Buffer.from(`${user}:${secret}`).toString('base64')}` };
    };
    const who = (one: Caller): Promise<string | null> => service.privileges.userOf(one);
    const right = basic('u', 'correct horse');
    expect(await Promise.all([right, basic('u', 'wrong'), basic('unknown', 'x'), HOST].map(who))).toEqual([
      'u',
      null,
      null,
      null,
    ]);
    // These are far more requests than the password queue can hold, but they all use the same password.
    await change({ do: 'set-user', name: 'v', password, roles: [] });
    const many = Array.from({ length: 200 }, () => who(basic('v', 'correct horse')));
    expect(new Set(await Promise.all(many))).toEqual(new Set(['v']));
    await change({ do: 'set-user', name: 'u', password: null });
    expect(await who(right)).toBeNull();
    const hash = 'Kw0iIWKdaWMLD3UoMwt3HcXjPhLrNyQ3YsBrFVcFzlk=';
    await change({ do: 'add-token', id: 't', user: 'u', hash, ttlMs: 1_000, note: '' });
    const listed = new Accounts(service.privileges, machine, new SeededRandom(1)).tokens(caller('root'));
    clock.runDeferred();
    expect([...(await listed)]).toEqual([{ id: 't', user: 'u', note: '', leftMs: 1_000 }]);
    const token = { ...HOST, authorization: 'Bearer t.wrong' };
    expect(await who(token)).toBeNull();
    clock.advance(2_000);
    await change({ do: 'set-user', name: 'other' });
    expect(machine.access.tokens.size).toBe(0);
  });

  it('refuses a forwarded write if the forwarding node did not know that access control was on', async () => {
    const { machine } = await setUp();
    const data = encodeCommand({ op: 'put', key: text('a'), value: text('1') });
    const [replies] = machine.apply([{ index: 1_000 as never, term: 1 as never, kind: 'command', data }]);
    expect(replies).toMatchObject([{ ok: false, refusal: { code: 'busy' } }]);
  });

  it('is stored in snapshots', async () => {
    const { machine, change, ask } = await setUp();
    await change({ do: 'set-role', name: '__proto__', permissions: [permit('a', 'read')] });
    ask({ op: 'open-session' }, caller('root'));
    const copy = new KvStateMachine([1, 2]);
    await copy.restore(machine.snapshot());
    expect(copy.access.capture()).toEqual(machine.access.capture());
    expect(copy.hash()).toBe(machine.hash());
    const damaged = new KvStateMachine();
    expect(damaged.access.isOn).toBe(false);
  });
});

it('ends a watch that lacks the read permission, even if changes are already waiting for it', async () => {
  const { ask, change, service, codeOf } = await setUp();
  ask(txn(put), caller('root'));
  await change({ do: 'set-user', name: 'u', roles: [] });
  const range = { key: put.key, end: null };
  const body = encodeWatch({ range, since: 1, waitMs: 10_000, previous: false, only: 'all', stays: true });
  const heard: string[] = [];
  service.openWatch(encodeCommand({ op: 'watch', body }), (reply) => heard.push(codeOf(reply)), {
    caller: caller('u'),
    whenWritable: alwaysWritable,
  });
  expect([heard, service.watching]).toEqual([['permission_denied'], 0]);
});

describe('a login that has expired', () => {
  async function expired() {
    const all = await setUp();
    const password = `scrypt$32768$8$3$${'B'.repeat(22)}==$${'B'.repeat(43)}=`;
    const hash = hashOfSecret('secret');
    await all.change(
      { do: 'set-role', name: 'r', permissions: [permit('a', 'read')] },
      { do: 'set-user', name: 'u', roles: ['r'], password },
      { do: 'add-token', id: 'login', user: 'u', hash, ttlMs: 1_000, note: '', password },
      { do: 'add-token', id: 'token', user: 'u', hash, ttlMs: 1_000, note: '' },
    );
    all.clock.advance(2_000);
    await all.change({ do: 'set-role', name: 'other', permissions: [] });
    const bearer = (id: string, outlivesLogin: boolean): Caller => ({
      ...caller(),
      authorization: `Bearer ${id}.secret`,
      outlivesLogin,
    });
    return { ...all, bearer, reads: (who: Caller) => all.codeOf(all.ask(query(get), who)) };
  }

  it('is still accepted for requests that may outlive it, unlike an expired token', async () => {
    const { bearer, reads } = await expired();
    const callers = [bearer('login', true), bearer('login', false), bearer('token', true)];
    expect(callers.map(reads)).toEqual(['ok', 'unauthenticated', 'unauthenticated']);
  });

  it.each<[AccessChange, string]>([
    [{ do: 'set-user', name: 'u', roles: [] }, 'permission_denied'],
    [{ do: 'set-user', name: 'u', password: null }, 'unauthenticated'],
    [{ do: 'delete-user', name: 'u' }, 'unauthenticated'],
    [{ do: 'delete-token', id: 'login' }, 'unauthenticated'],
  ])('stops being accepted after the change %j', async (taken, code) => {
    const { bearer, reads, change } = await expired();
    const stream = bearer('login', true);
    expect(reads(stream)).toBe('ok');
    await change(taken);
    expect(reads(stream)).toBe(code);
  });
});
