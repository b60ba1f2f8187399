import { describe, expect, it } from 'vitest';

import { commandOf, readSettings } from './options.ts';

describe('settings', () => {
  it('are all turned into flags of a command, quoted for a shell', () => {
    const file = { timeLimit: '2m', api: 'etcd', nemesis: ['kill', 'pause'], minOperations: 0, keep: false };
    const settings = readSettings({ ...file, operators: true, server: "a b; 'c'" }, 'a file');
    expect(commandOf(settings)).toBe(
      `seaworthy-chaos run --api etcd --time-limit 120 --nemesis kill,pause --server 'a b; '\\''c'\\''' --operators --min-operations 0`,
    );
  });

  it('take door for api, unless the two disagree', () => {
    expect(readSettings({ door: 'etcd' }, 'a file')).toEqual({ api: 'etcd' });
    expect(() => readSettings({ door: 'etcd', api: 'own' }, 'a file')).toThrow('give only one of them');
  });

  it('are refused if they are unknown, and the error names the nearest known setting', () => {
    expect(() => readSettings({ timelimit: 5 }, 'a file')).toThrow('(the nearest known one is "timeLimit")');
  });
});
