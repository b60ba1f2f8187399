import { describe, expect, it } from 'vitest';

import { commandOf, readSettings } from './options.ts';

describe('settings', () => {
  it('become a command with every one of them, quoted for a shell', () => {
    const file = { timeLimit: '2m', api: 'etcd', nemesis: ['kill', 'pause'], minOperations: 0, keep: false };
    const settings = readSettings({ ...file, operators: true, server: "a b; 'c'" }, 'a file');
    expect(commandOf(settings)).toBe(
      `seaworthy-chaos run --api etcd --time-limit 120 --nemesis kill,pause --server 'a b; '\\''c'\\''' --operators --min-operations 0`,
    );
  });

  it('accept door as the deprecated name of api', () => {
    expect(readSettings({ door: 'etcd' }, 'a file')).toEqual({ api: 'etcd' });
    expect(readSettings({ door: 'etcd', api: 'own' }, 'a file')).toEqual({ api: 'own' });
  });

  it('that are unknown are refused with the name of the nearest', () => {
    expect(() => readSettings({ timelimit: 5 }, 'a file')).toThrow('(the nearest known one is "timeLimit")');
  });
});
