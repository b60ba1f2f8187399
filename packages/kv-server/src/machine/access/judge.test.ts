import {
  encodeCommand,
  stampChecked,
  type Reply,
  type Request,
  type IdempotencyKey,
} from '@seaworthy/client/wire';
import { logIndex, term } from '@seaworthy/core';
import { describe, expect, it, vi } from 'vitest';

import { txn } from '../../testing/access-needs.ts';
import { encodeBatch } from '../entries/batch.ts';
import { encodeLevel } from '../entries/level.ts';
import { KvStateMachine } from '../kv-state-machine.ts';
import { encodeAccess, type AccessChange } from './changes.ts';
import { Rights } from './rights.ts';
import { encodeSender, type Sender } from './sender.ts';

const text = (value: string): Uint8Array => Buffer.from(value);
const put = (key: string): Request => ({ op: 'put', key: text(key), value: text('v') });
const putOn = (key: string, lease: number) =>
  ({ do: 'put', key: text(key), value: text('v'), lease, previous: false }) as const;
const codeOf = (reply: Reply): string => (reply.ok ? 'ok' : reply.refusal.code);
const token = (id: string, user: string, more: object = {}): AccessChange => ({
  do: 'add-token',
  id,
  user,
  hash: '',
  ttlMs: null,
  note: '',
  ...more,
});

const ADMIN: Sender = { user: 'admin', by: 'password', credential: 'of admin' };
const BY_PASSWORD: Sender = { user: 'ann', by: 'password', credential: 'of ann' };
const BY_TOKEN: Sender = { user: 'ann', by: 'token', credential: 'token' };
const BY_LOGIN: Sender = { user: 'ann', by: 'token', credential: 'login' };
const BY_CERTIFICATE: Sender = { user: 'ann', by: 'certificate', credential: '' };

function checked(command: Uint8Array): Uint8Array {
  stampChecked(command);
  return command;
}

/** Creates a state machine in which the user `ann` may read and write the keys that begin with `a`. */
function setUp(level = 5) {
  const machine = new KvStateMachine();
  const applyAll = (data: Uint8Array): readonly Reply[] =>
    machine.apply([{ index: logIndex(machine.lastIndex + 1), term: term(1), kind: 'command', data }]).flat();
  const apply = (data: Uint8Array): Reply => applyAll(data)[0] as Reply;
  const as = (sender: Sender, command: Uint8Array): Reply =>
    apply(encodeBatch([encodeSender(sender), checked(command)]));
  const change = (...changes: readonly AccessChange[]): string[] =>
    changes.map((each) => codeOf(apply(checked(encodeAccess(each, false)))));
  const ask = (sender: Sender, request: Request, mark?: IdempotencyKey): string =>
    codeOf(as(sender, encodeCommand(request, mark)));
  apply(encodeLevel(level));
  change(
    { do: 'set-role', name: 'a', permissions: [{ key: btoa('a'), end: btoa('b'), read: true, write: true }] },
    { do: 'set-user', name: 'admin', password: 'of admin', roles: ['root'] },
    { do: 'set-user', name: 'ann', password: 'of ann', roles: ['a'] },
    token('token', 'ann'),
    token('login', 'ann', { password: 'of ann', ttlMs: 1_000 }),
    { do: 'enable' },
  );
  return { machine, applyAll, apply, as, change, ask };
}

describe('the authorization of a write when it is applied', () => {
  it.each<[Sender, AccessChange, string]>([
    [BY_TOKEN, { do: 'delete-token', id: 'token' }, 'unauthenticated'],
    [BY_LOGIN, { do: 'set-user', name: 'ann', password: 'new' }, 'unauthenticated'],
    [BY_PASSWORD, { do: 'set-user', name: 'ann', password: 'new' }, 'unauthenticated'],
    [BY_CERTIFICATE, { do: 'delete-user', name: 'ann' }, 'unauthenticated'],
    [BY_TOKEN, { do: 'set-user', name: 'ann', roles: [] }, 'permission_denied'],
    [BY_TOKEN, { do: 'set-role', name: 'a', permissions: [] }, 'permission_denied'],
    [BY_TOKEN, { do: 'delete-role', name: 'a' }, 'permission_denied'],
  ])('refuses the sender %j after the change %j', (sender, taken, code) => {
    const { machine, ask, change } = setUp();
    expect(ask(sender, put('a'))).toBe('ok');
    change(taken);
    expect([ask(sender, put('a')), machine.revision]).toEqual([code, 1]);
  });

  it("refuses a sender who does not own the write's session", () => {
    const { machine, as, ask } = setUp();
    const session = machine.lastIndex + 1;
    as(ADMIN, encodeAccess({ do: 'open-session', user: 'admin' }));
    const mark = { session, sequence: 1, floor: 1 };
    expect(ask(BY_TOKEN, put('a'), mark)).toBe('session_expired');
    expect(ask(BY_TOKEN, { op: 'close-session' }, mark)).toBe('session_expired');
    expect([ask(ADMIN, put('b'), mark), machine.get(text('b')).succeeded]).toEqual(['ok', true]);
    expect(codeOf(as(BY_TOKEN, encodeAccess({ do: 'open-session', user: 'admin' })))).toBe(
      'permission_denied',
    );
  });

  it('checks the keys that are currently attached to a lease, without revealing them', () => {
    const { machine, as, ask } = setUp();
    ask(ADMIN, txn({ do: 'grant', lease: 7, ttlMs: 1_000 }, putOn('secret', 7)));
    const actions = [
      { do: 'revoke', lease: 7 },
      { do: 'lease', lease: 7, keys: true },
      putOn('a', 7),
    ] as const;
    for (const action of actions) {
      const reply = as(BY_TOKEN, encodeCommand(txn(action)));
      expect(codeOf(reply)).toBe('permission_denied');
      expect(JSON.stringify(reply)).not.toContain('secret');
    }
    expect(machine.keys).toBe(1);
  });

  it('checks each key of a lease once, however often the write names the lease', () => {
    const { ask } = setUp();
    const puts = (prefix: string) => Array.from({ length: 50 }, (_, at) => putOn(`${prefix}${at}`, 7));
    ask(ADMIN, txn({ do: 'grant', lease: 7, ttlMs: 1_000 }, ...puts('a')));
    using looks = vi.spyOn(Rights.prototype, 'hasKey');
    expect(ask(BY_TOKEN, txn(...puts('aa')))).toBe('ok');
    expect(looks).toHaveBeenCalledTimes(100);
  });

  it('checks each sender of a batch separately', () => {
    const { applyAll } = setUp();
    const write = checked(encodeCommand(put('b')));
    const senders = [ADMIN, BY_TOKEN, null].map(encodeSender);
    const replies = applyAll(encodeBatch(senders.flatMap((sender) => [sender, write])));
    expect(replies.map(codeOf)).toEqual(['ok', 'permission_denied', 'ok']);
  });

  it('stops a replica that cannot read the sender', () => {
    const write = checked(encodeCommand(put('b')));
    expect(() => setUp(4).as(BY_TOKEN, write)).toThrow('cannot be read');
    const malformed = encodeSender(BY_TOKEN).subarray(0, -1);
    expect(() => setUp().apply(encodeBatch([malformed, write]))).toThrow('cannot be read');
  });
});

describe('the authorization of an access change when it is applied', () => {
  const own: AccessChange = { do: 'set-user', name: 'ann', password: 'new' };

  it.each<[Sender, AccessChange, string]>([
    [BY_PASSWORD, own, 'ok'],
    [BY_LOGIN, own, 'ok'],
    [BY_TOKEN, own, 'permission_denied'],
    [BY_CERTIFICATE, own, 'permission_denied'],
    [BY_PASSWORD, { ...own, roles: ['root'] }, 'permission_denied'],
    [BY_PASSWORD, { ...own, name: 'admin' }, 'permission_denied'],
    [BY_PASSWORD, token('t', 'ann', { password: 'of ann' }), 'ok'],
    [BY_PASSWORD, token('t', 'ann'), 'permission_denied'],
    [BY_LOGIN, token('t', 'ann', { password: 'of ann' }), 'permission_denied'],
    [{ ...ADMIN, credential: 'an earlier one' }, { do: 'disable' }, 'unauthenticated'],
    [ADMIN, own, 'ok'],
  ])('decides correctly when %j asks for %j', (sender, wanted, code) => {
    expect(codeOf(setUp().as(sender, encodeAccess(wanted)))).toBe(code);
  });

  it('from level 5 on, refuses a change whose proposer did not know that access control is on', () => {
    const unchecked = encodeAccess({ do: 'set-user', name: 'stranger', roles: ['root'] });
    expect([5, 4].map((level) => codeOf(setUp(level).apply(unchecked)))).toEqual(['busy', 'ok']);
  });
});

describe('the last root user', () => {
  const dropPassword: AccessChange = { do: 'set-user', name: 'admin', password: null };
  const otherRoot: AccessChange = { do: 'set-user', name: 'other', roles: ['root'] };

  it.each<AccessChange>([
    dropPassword,
    { do: 'delete-user', name: 'admin' },
    { do: 'set-user', name: 'admin', roles: ['a'] },
    { do: 'set-user-role', name: 'admin', role: 'root', has: false },
  ])('is protected from the change %j until another root user can log in', (last) => {
    const { change } = setUp();
    expect(change(otherRoot, last, token('t', 'other'), last)).toEqual(['ok', 'root_required', 'ok', 'ok']);
  });

  it('cannot lose its last token while it has no password', () => {
    const { change } = setUp();
    const login = token('l', 'admin', { password: 'of admin' });
    expect(change(login, dropPassword)).toEqual(['ok', 'root_required']);
    const codes = change(token('t', 'admin'), dropPassword, { do: 'delete-token', id: 't' });
    expect(codes).toEqual(['ok', 'ok', 'root_required']);
  });

  it('must have a password or a token before access control can be turned on', () => {
    expect(setUp().change({ do: 'disable' }, dropPassword, { do: 'enable' }).at(-1)).toBe('root_required');
  });

  it('needs no password or token if the server accepts client certificates, or if the feature level is 4', () => {
    expect(codeOf(setUp().apply(checked(encodeAccess(dropPassword, true))))).toBe('ok');
    expect(setUp(4).change(dropPassword)).toEqual(['ok']);
  });
});
