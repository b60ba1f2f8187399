import { describe, expect, it } from 'vitest';

import type { Client } from './client.ts';
import { createClient } from './connect.ts';
import { clientOptionsOf, type ClientOptions } from './options.ts';
import { World } from './testing/world.test.support.ts';

const refusal = (text: string): unknown =>
  expect.objectContaining({
    code: 'invalid_argument',
    outcome: 'none',
    message: expect.stringContaining(text) as string,
  });

describe('an unknown option', () => {
  const connectSocket = (): never => expect.unreachable('something was sent');
  const unconnected = (): Client =>
    createClient({ endpoints: 'a:1', connectSocket, requestJson: connectSocket });

  it.each([
    [{ ttl: 5 }, 'put has no option "ttl"; the nearest is "ttlMs"'],
    [{ EX: 5 }, 'the nearest is "ttlMs"'],
    [{ ifNotExists: true }, 'the nearest is "ifAbsent"'],
    [{ ifAbsent: 'false' }, 'expected ifAbsent to be one of true, false'],
    [{ signal: null }, 'expected signal to be an AbortSignal'],
    [{ signal: { aborted: false } }, 'expected signal to be an AbortSignal'],
    ['EX', 'expected the options of put to be an object'],
    [null, 'expected the options of put to be an object'],
    [AbortSignal.abort(), 'put has no option'],
  ])('such as %j makes the call reject, also in a scope', async (options, text) => {
    await using kv = unconnected();
    for (const keys of [kv, kv.scope('a/')])
      await expect(keys.put('k', 'v', options as never)).rejects.toEqual(refusal(text));
  });

  it('is not a method that the options inherit', async () => {
    await using kv = unconnected();
    const controller = new AbortController();
    controller.abort();
    await expect(kv.get('k', controller)).rejects.toMatchObject({ code: 'aborted' });
  });

  it('counts as absent if it is undefined', async () => {
    const world = new World();
    await using kv = world.client();
    await world.until(kv.put('k', 'v', { ttl: undefined } as object));
    expect((await world.until(kv.get('k')))?.text).toBe('v');
  });

  it('is refused by every method, before anything is sent', async () => {
    await using kv = unconnected();
    const options = { timeout: 5 } as object;
    const calls = {
      get: () => kv.get('k', { ...options, revision: 1 }),
      put: () => kv.put('k', 'v', { ...options, ttlMs: 1, ifAbsent: true }),
      append: () => kv.append('k', 'v', options),
      delete: () => kv.delete('k', options),
      cas: () => kv.cas('k', { version: 1 }, 'v', options),
      increment: () => kv.increment('k', 1, options),
      getMany: () => kv.getMany(['k'], options),
      putMany: () => kv.putMany({ k: 'v' }, options),
      deleteMany: () => kv.deleteMany(['k'], options),
      deleteRange: () => kv.deleteRange({ prefix: 'k' }, options),
      list: () => kv.list(options).next(),
      count: () => kv.count(options),
      mirror: () => kv.mirror(options),
      transaction: () => kv.transaction(() => 1, options),
      'tx.put': () => kv.transaction((tx) => tx.put('k', 'v', options)),
      lease: () => kv.lease(options),
      leases: () => kv.leases(options),
      tryLock: () => kv.tryLock('k', options),
      holderOf: () => kv.holderOf('k', options),
      register: () => kv.register('k', 'v', options),
      campaign: () => kv.election('k').campaign('v', options),
      observe: () => kv.election('k').observe(options).next(),
      acquire: () => kv.semaphore('k', { permits: 1 }).acquire(options),
      compact: () => kv.compact(1, options),
      backup: () => kv.backup('never-written', options),
      ready: () => kv.ready(options),
      status: () => kv.status(undefined, options),
      examine: () => kv.examine(options),
      moveLeader: () => kv.moveLeader(undefined, options),
      'members.add': () => kv.members.add('n:1', { ...options, role: 'learner' }),
      'access.setUser': () => kv.access.setUser('u', { ...options, roles: [] }),
      'access.createToken': () => kv.access.createToken('u', options),
    };
    for (const [method, call] of Object.entries(calls))
      await expect(call()).rejects.toEqual(refusal(`${method} has no option "timeout"`));
  });

  it.each([
    [{ timeout: 5 }, 'open has no option "timeout"; the nearest is "timeoutMs"'],
    [{ tls: { cer: '' } }, `open's tls has no option "cer"; the nearest is "cert"`],
    [{ backoff: { max: 1 } }, `open's backoff has no option "max"; the nearest is "maxMs"`],
    [{ user: 'a', username: 'b', password: 'p' }, 'either user or username'],
  ])('of a client, such as %j, is refused', (options, text) => {
    expect(() => clientOptionsOf('open', { endpoints: 'a:1', ...options } as ClientOptions)).toThrow(
      refusal(text),
    );
  });
});

describe('the arguments of a client', () => {
  it.each([
    [undefined, ['http://127.0.0.1:7400']],
    ['a:1, https://b:2/', ['https://a:1', 'https://b:2']],
    [
      ['a:1', new URL('https://b')],
      ['https://a:1', 'https://b:443'],
    ],
    ['HTTPS://u:p@a:1,b:2', ['https://a:1', 'https://b:2']],
    ['http://u:p@a:1,b:2', ['http://a:1', 'http://b:2']],
  ])('may be the URL %s', async (url, endpoints) => {
    await using kv = createClient(url, { timeoutMs: 5 });
    expect(kv.endpoints).toEqual(endpoints);
  });

  it('never lead a client that uses TLS to an endpoint without it', async () => {
    const message = /http:\/\/b:2 has no TLS/;
    expect(() => createClient('https://a:1,http://b:2')).toThrow(message);
    expect(() => createClient('http://b:2', { tls: {} })).toThrow(message);
    await using kv = createClient('https://127.0.0.1:1', { timeoutMs: 5 });
    await expect(kv.status('http://b:2')).rejects.toThrow(message);
    await expect(kv.get('k', { consistency: 'serializable', endpoint: 'http://b:2' })).rejects.toThrow(
      message,
    );
  });

  it.each([
    'http://J%C3%B6:p%2C:@s@a:1',
    new URL('http://Jö:p,:@s@a:1'),
    { endpoints: 'a:1', username: 'Jö', password: 'p,:@s' },
  ])('may contain credentials, given as %s', (target) => {
    expect(clientOptionsOf('connect', target)).toMatchObject({ user: 'Jö', password: 'p,:@s' });
  });

  it.each<[unknown, object?]>([
    ['http://u:secret,x@a:1'],
    ['http://u:secret%@a:1'],
    ['http://u:secret@a'],
    ['http://secret@a:1'],
    ['redis://u:secret@a:1'],
    ['u:secret@a:1,v:secret@b:1'],
    ['u:secret@a:1', { password: 'secret' }],
    ['u:secret@a:1', { token: 'secret' }],
    ['a:1', { endpoints: 'b:1' }],
    [['u:secret@a:1', 5]],
    [{ endpoints: 'http://u:secret@a:1' }],
    [{ host: 'a' }],
    [null],
    [7400],
  ])('are refused without revealing the password if they are invalid: %j', (target, options) => {
    expect(() => createClient(target as string, options)).toThrow(
      expect.objectContaining({
        code: 'invalid_argument',
        message: expect.not.stringContaining('secret') as string,
      }),
    );
  });
});
