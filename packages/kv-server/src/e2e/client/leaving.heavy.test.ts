import { once } from 'node:events';
import { Readable } from 'node:stream';

import { connect, type Client } from '@seaworthy/client';
import { until, withDeadline } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { z } from 'zod';

import { startAlone } from '../../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;
let kv: Client;

beforeAll(async () => {
  server = await startAlone();
  kv = await connect(server.clientUrl);
});

afterAll(async () => {
  await kv.close();
  await server.end();
});

const watches = (count: number) => until(`${count} watches`, () => server.service.watching === count);

it.each<[string, () => AsyncIterable<unknown>]>([
  ['a watch', () => kv.watch({ prefix: 'quiet/' })],
  ['its revisions', () => kv.watch({ prefix: 'quiet/' }).revisions()],
  ['a typed watch', () => kv.scope('quiet/', { schema: z.string() }).watch()],
  ['its typed revisions', () => kv.scope('quiet/', { schema: z.string() }).watch().revisions()],
  ['the observer of an election', () => kv.election('quiet').observe()],
])('a waiting iterator can be ended by return() or by destroying its stream: %s', async (_, open) => {
  const iterator = open()[Symbol.asyncIterator]();
  const pending = Promise.all([iterator.next(), iterator.next()]);
  await watches(1);
  await withDeadline('return() to end', Promise.resolve(iterator.return?.()));
  expect((await pending)[1].done).toBe(true);
  await watches(0);

  const again = open()[Symbol.asyncIterator]();
  // Consume the first item. An election without a leader yields null, which a stream cannot carry.
  void again.next();
  const stream = Readable.from({ [Symbol.asyncIterator]: () => again }).resume();
  await watches(1);
  await withDeadline('the stream to end', once(stream.destroy(new Error('gone')), 'error'));
  await watches(0);
});

it('a watch misses no change between the end of one loop over it and the start of the next', async () => {
  const watch = await kv.watch({ key: 'k' }).ready();
  const first = watch[Symbol.asyncIterator]();
  void first.next();
  await watches(1);
  await first.return();
  await kv.put('k', 'v');
  const second = watch[Symbol.asyncIterator]();
  expect((await second.next()).value).toMatchObject({ text: 'v' });
  await second.return();
});
