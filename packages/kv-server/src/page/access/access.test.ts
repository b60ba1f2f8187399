import { describe, expect, it } from 'vitest';

import { removesLastAdministrator, type User } from './lockout.ts';
import { draftOf, permissionFrom } from './permission-draft.ts';
import {
  covers,
  intervalOfKey,
  intervalsOf,
  permissionOf,
  readEtcdPermission,
  type Permission,
} from './permissions.ts';

describe('the rights of a user', () => {
  const granted = [
    { key: btoa('b'), range_end: btoa('c'), permType: 'READWRITE' as const },
    { key: btoa('a'), range_end: btoa('b') },
    { key: btoa('k') },
    { key: btoa('x'), range_end: btoa('\0'), permType: 'WRITE' as const },
    { key: btoa('\xfe') },
  ].map(readEtcdPermission);

  it('cover a range that spans adjacent permissions', () => {
    const [read, write] = [intervalsOf(granted, 'read'), intervalsOf(granted, 'write')];
    expect(covers(read, { from: 'a1', to: 'c' })).toBe(true);
    expect(covers(read, { from: 'a1', to: 'c0' })).toBe(false);
    expect(['k', 'k0', 'z'].map((key) => covers(read, intervalOfKey(key)))).toEqual([true, false, false]);
    expect(['a', 'b', 'z'].map((key) => covers(write, intervalOfKey(key)))).toEqual([false, true, true]);
  });

  it('are shown in their shortest form', () => {
    expect(granted.map(permissionOf)).toEqual([
      { prefix: 'b', access: 'readwrite', keyEncoding: 'utf8' },
      { prefix: 'a', access: 'read', keyEncoding: 'utf8' },
      { key: 'k', access: 'read', keyEncoding: 'utf8' },
      { from: 'x', access: 'write', keyEncoding: 'utf8' },
      { key: '/g==', access: 'read', keyEncoding: 'base64' },
    ]);
  });
});

describe('a permission in the form', () => {
  it('is unchanged by a round trip through the form', () => {
    const all: readonly Permission[] = [
      { access: 'read', prefix: '' },
      { access: 'write', key: ' é ', keyEncoding: 'utf8' },
      { access: 'read', from: '', to: 'm', keyEncoding: 'utf8' },
      { access: 'readwrite', from: '/g==', keyEncoding: 'base64' },
    ];
    expect(all.map(draftOf).map(permissionFrom)).toEqual(all);
    const broken = permissionFrom(draftOf({ access: 'read', key: 'a\nb' }));
    expect(broken).toEqual({ access: 'read', key: btoa('a\nb'), keyEncoding: 'base64' });
  });

  it('never grants all keys for a blank field', () => {
    const blank = draftOf({ access: 'write', prefix: '' });
    for (const scope of ['prefix', 'key', 'range'] as const)
      expect(() => permissionFrom({ ...blank, scope })).toThrow('names no keys');
    expect(() => permissionFrom({ ...blank, scope: 'range', first: 'b', to: 'a' })).toThrow('has no keys');
  });
});

describe('the last root user with a password', () => {
  const ada: User = { name: 'ada', roles: ['root'], hasPassword: true };
  const robot: User = { name: 'robot', roles: ['root'], hasPassword: false };

  it('cannot be deleted, or lose the role or the password', () => {
    for (const after of [null, { ...ada, roles: [] }, { ...ada, hasPassword: false }]) {
      expect(removesLastAdministrator([ada, robot], 'ada', after)).toBe(true);
      expect(removesLastAdministrator([ada, { ...robot, hasPassword: true }], 'ada', after)).toBe(false);
    }
    expect(removesLastAdministrator([ada, robot], 'ada', ada)).toBe(false);
    expect(removesLastAdministrator([robot, { ...ada, roles: [] }], 'ada', null)).toBe(false);
  });
});
