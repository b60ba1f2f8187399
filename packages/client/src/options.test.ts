import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { createClient } from './connect.ts';
import { clientOptionsOf, resolveOptions, type ClientOptions } from './options.ts';
import { World } from './testing/world.test.support.ts';

it('a client warns if TLS is configured but an endpoint does not use it', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  resolveOptions({ endpoints: 'http://a:1' });
  resolveOptions({ endpoints: 'b:1,https://c:1', tls: {} });
  resolveOptions({ endpoints: 'd:1,http://e:1', tls: {} });
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('for http://e:1;')]);
});

/** Collects the warnings of this test. */
function recordWarnings(): unknown[] {
  const texts: unknown[] = [];
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation((text) => void texts.push(text));
  onTestFinished(() => warn.mockRestore());
  return texts;
}

const unknown = (method: string, name: string, nearest: string): string =>
  `${method} ignores the unknown option "${name}" (the nearest known one is "${nearest}")`;

describe('an unknown option', () => {
  it('causes one warning per method and option name, without failing the call', async () => {
    const warnings = recordWarnings();
    const world = new World();
    await using kv = world.client();
    for (const keys of [kv, kv.scope('a/'), kv]) {
      await world.until(keys.put('k', 'v', { ttl: 5, EX: 5, NX: true, absent: undefined } as object));
      await world.until(keys.put('k', 'v', 'EX' as never));
      await world.until(keys.get('k', { timeout: 5 } as object));
    }
    expect(warnings).toEqual([
      unknown('put', 'ttl', 'ttlMs'),
      unknown('put', 'EX', 'ttlMs'),
      unknown('put', 'NX', 'ifAbsent'),
      expect.stringContaining('put ignores a string in place of its options'),
      unknown('get', 'timeout', 'timeoutMs'),
    ]);
  });

  it('is reported once, by the method that was called', async () => {
    const warnings = recordWarnings();
    const kv = new World().client();
    await kv.close();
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
      transaction: () => kv.transaction({}, options),
      leases: () => kv.leases(options),
      holderOf: () => kv.holderOf('k', options),
      compact: () => kv.compact(1, options),
      ready: () => kv.ready(options),
      status: () => kv.status(undefined, options),
      examine: () => kv.examine(options),
      moveLeader: () => kv.moveLeader(undefined, options),
      'members.add': () => kv.members.add('n:1', { ...options, role: 'learner' }),
      'access.setUser': () => kv.access.setUser('u', { ...options, roles: [] }),
    };
    for (const call of Object.values(calls)) await expect(call()).rejects.toMatchObject({ code: 'closed' });
    expect(warnings).toEqual(Object.keys(calls).map((method) => unknown(method, 'timeout', 'timeoutMs')));
  });

  it('is reported when it is passed to transaction() with a function', async () => {
    const warnings = recordWarnings();
    const world = new World();
    await using kv = world.client();
    await world.until(kv.transaction(() => 1, { timeout: 5 } as object));
    expect(warnings).toEqual([unknown('transaction', 'timeout', 'timeoutMs')]);
  });

  it('of a client is reported once per process, even if it is nested in tls or backoff', () => {
    const warnings = recordWarnings();
    const options = { endpoints: 'a:1', timeout: 5, tls: { cer: '' }, backoff: { max: 1 }, username: 'u' };
    for (let round = 0; round < 2; round++) clientOptionsOf('open', options as ClientOptions);
    expect(warnings).toEqual([
      unknown('open', 'timeout', 'timeoutMs'),
      unknown("open's tls", 'cer', 'cert'),
      unknown("open's backoff", 'max', 'maxMs'),
      'open ignores username without a password',
    ]);
  });
});

describe('the arguments of a client', () => {
  it.each([
    [undefined, ['http://127.0.0.1:7400']],
    ['a:1, https://b:2/', ['http://a:1', 'https://b:2']],
    [
      ['a:1', new URL('https://b')],
      ['http://a:1', 'https://b:443'],
    ],
    ['http://u:p@a:1,b:2', ['http://a:1', 'http://b:2']],
  ])('may be the URL %s', async (url, endpoints) => {
    await using kv = createClient(url, { timeoutMs: 5 });
    expect(kv.endpoints).toEqual(endpoints);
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
    recordWarnings();
    expect(() => createClient(target as string, options)).toThrow(
      expect.objectContaining({
        code: 'invalid_argument',
        message: expect.not.stringContaining('secret') as string,
      }),
    );
  });
});
