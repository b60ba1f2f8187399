import { runInNewContext } from 'node:vm';

import { describe, expect, it } from 'vitest';

import type { Client } from './client.ts';
import { forCaller, messageOf, SeaworthyError } from './errors.ts';
import type { ClientOptions } from './options.ts';
import type { ClientSpan } from './system/tracing.ts';
import { World } from './testing/world.test.support.ts';

/** Makes a call that no server answers, and returns the error as caught by a function named `application`. */
async function failureOf(
  call: (kv: Client) => Promise<unknown>,
  options: Partial<ClientOptions> = {},
): Promise<SeaworthyError> {
  const world = new World();
  await using kv = world.client({
    endpoints: 'nowhere:1',
    timeoutMs: 99.999_53,
    requestJson: () => new Promise(() => undefined),
    ...options,
  });
  async function application(): Promise<void> {
    await call(kv);
  }
  return await world.failure(application());
}

describe("an error has the caller's stack trace, the key, and times in whole milliseconds", () => {
  const bytes = Uint8Array.of(255);

  it.each<[string, (kv: Client) => Promise<unknown>, string | Uint8Array | undefined]>([
    ['get', (kv) => kv.get('k'), 'k'],
    ['get at a revision', (kv) => kv.get('k', { revision: 1 }), 'k'],
    ['put', (kv) => kv.put(bytes, 'v'), bytes],
    ['put of an invalid value', (kv) => kv.put('k', 5 as never), 'k'],
    ['put with ttlMs', (kv) => kv.put('k', 'v', { ttlMs: 5 }), 'k'],
    ['append', (kv) => kv.append('k', 'v'), 'k'],
    ['delete', (kv) => kv.delete('k'), 'k'],
    ['cas', (kv) => kv.cas('k', null, 'v'), 'k'],
    ['cas by revision', (kv) => kv.cas('k', { modRevision: 1 }, 'v'), 'k'],
    ['increment in a scope', (kv) => kv.scope('a/').increment('k'), 'k'],
    ['put in nested scopes', (kv) => kv.scope('a/').scope('b/').put('k', 'v', { ifAbsent: true }), 'k'],
    ['getMany', (kv) => kv.getMany(['k']), undefined],
    ['list', (kv) => kv.list().next(), undefined],
    ['transaction', (kv) => kv.transaction({ then: [{ delete: 'k' }] }), undefined],
    ['lease', (kv) => kv.lease(), undefined],
    ['ready', (kv) => kv.ready(), undefined],
    ['status', (kv) => kv.status('nowhere:1'), undefined],
    ['members.list', (kv) => kv.members.list(), undefined],
    ['access.users', (kv) => kv.access.users(), undefined],
  ])('for %s', async (_, call, key) => {
    const error = await failureOf(call);
    expect(error.stack).toMatch(/at (async )?application/);
    expect(error.key).toBe(key);
    expect(error.message).not.toMatch(/\d\.\d+ ms/);
  });

  it('for a traced call', async () => {
    const span: ClientSpan = {
      spanContext: () => ({ traceId: '', spanId: '', traceFlags: 0 }),
      setStatus: () => undefined,
      end: () => undefined,
    };
    const error = await failureOf((kv) => kv.get('k'), { tracer: { startSpan: () => span } });
    expect(error.stack).toMatch(/at (async )?application/);
  });
});

it('an error that fails several calls is copied for each call', () => {
  const shared = new SeaworthyError('outcome_unknown', 'shared', { cause: 1, outcome: 'unknown', since: 7 });
  const { stack } = shared;
  const fields = { code: 'outcome_unknown', message: 'shared', cause: 1, outcome: 'unknown', since: 7 };
  expect(forCaller(shared, 'one')).toMatchObject({ ...fields, key: 'one', retryable: false });
  expect(forCaller(shared)).not.toHaveProperty('key');
  expect(shared.stack).toBe(stack);
});

it('instanceof SeaworthyError stays accurate for subclasses and for other values', () => {
  class OwnError extends SeaworthyError {}
  const values = [new OwnError('closed', ''), new SeaworthyError('closed', ''), new Error(''), null];
  expect(values.map((value) => value instanceof SeaworthyError)).toEqual([true, true, false, false]);
  expect(values.map((value) => value instanceof OwnError)).toEqual([true, false, false, false]);
});

it('messageOf reads the message of an error from another realm', () => {
  expect(messageOf(runInNewContext('new AggregateError([new Error("refused")])'))).toBe('refused');
});
