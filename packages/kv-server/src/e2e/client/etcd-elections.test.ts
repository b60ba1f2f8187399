import { connect } from '@seaworthy/client';
import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

interface Reply {
  readonly ID: string;
  readonly leader: { readonly key: string };
  readonly kv: { readonly value: string; readonly lease: string; readonly version: string };
}

let server: Awaited<ReturnType<typeof startAlone>>;
beforeAll(async () => void (server = await startAlone()));
afterAll(() => server.end());

const send = (path: string, body: object, signal: AbortSignal | null = null): Promise<Response> =>
  fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
const post = async (path: string, body: object): Promise<Reply> =>
  (await (await send(path, body)).json()) as Reply;
const newLease = async (): Promise<string> => (await post('lease/grant', { TTL: 3_600 })).ID;

/** Returns a function that waits until an observer of `name` has received `last`, and returns all its values. */
function observe(name: string): (last: string) => Promise<string[]> {
  const leave = new AbortController();
  onTestFinished(() => leave.abort());
  let text = '';
  send('election/observe', { name }, leave.signal)
    .then(async ({ body }) => {
      for await (const chunk of body ?? []) text += Buffer.from(chunk as Uint8Array).toString();
    })
    .catch(() => undefined);
  const values = (): string[] =>
    text
      .split('\n')
      .slice(0, -1)
      .map((line) => atob((JSON.parse(line) as { result: Reply }).result.kv.value));
  return (last) => until(`the value ${last}`, values, { accept: (seen) => seen.includes(last) });
}

it('a repeated Campaign keeps its place and publishes its value, and a Lock leaves the value alone', async () => {
  const [name, lease] = [btoa('again'), await newLease()];
  const first = await post('election/campaign', { name, lease, value: btoa('old') });
  for (let count = 0; count < 2; count++) {
    const again = await post('election/campaign', { name, lease, value: btoa('new') });
    expect(again.leader).toEqual(first.leader);
  }
  await post('lock/lock', { name, lease });
  expect((await post('election/leader', { name })).kv).toMatchObject({ value: btoa('new'), version: '2' });
});

it("a Proclaim that names no lease leaves the leader's key on its lease", async () => {
  const [name, lease] = [btoa('unnamed'), await newLease()];
  const { leader } = await post('election/campaign', { name, lease });
  await post('election/proclaim', { leader: { ...leader, lease: 0 }, value: btoa('new') });
  expect((await post('election/leader', { name })).kv).toMatchObject({ value: btoa('new'), lease });
});

it('Observe delivers every leader and every proclamation in order, and nothing of a waiting candidate', async () => {
  const name = btoa('observed');
  const seen = observe(name);
  const { leader } = await post('election/campaign', { name, lease: await newLease(), value: btoa('a') });
  await seen('a');
  // These writes are sent together and commit together, faster than an observer could read each state.
  await using kv = await connect({ endpoints: [server.clientUrl] });
  const key = atob(leader.key);
  await Promise.all([
    kv.put(key, 'a1'),
    kv.put('observed/b', 'waiting'),
    kv.put(key, 'a2'),
    kv.put('observed/b', 'b'),
    kv.delete(key),
    kv.put('observed/b', 'b1'),
    kv.delete('observed/b'),
    kv.put('observed/c', 'c'),
    kv.delete('observed/c'),
    kv.put('observed/d', 'd'),
  ]);
  expect(await seen('d')).toEqual(['a', 'a1', 'a2', 'b', 'b1', 'c', 'd']);
});
