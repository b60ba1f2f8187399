import { until } from '@seaworthy/test-support';
import { afterAll, beforeAll, expect, it } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;
beforeAll(async () => void (server = await startAlone()));
afterAll(() => server.end());

async function post(path: string, body: object): Promise<Record<string, unknown>> {
  const response = await fetch(`${server.clientUrl}/v3/${path}`, {
    method: 'POST',
    body: JSON.stringify(body),
  });
  return (await response.json()) as Record<string, unknown>;
}

it.each(['lock/lock', 'election/campaign'])(
  "a call to %s does not succeed if the client's lease ends while it waits in the queue",
  async (path) => {
    const line = { key: btoa(`${path}/`), range_end: btoa(`${path}0`) };
    const enter = async (place: number) => {
      const { ID } = await post('lease/grant', { TTL: 3_600 });
      const answer = post(path, { name: btoa(path), lease: ID });
      await until(`${place} keys in the queue`, () => post('kv/range', line), {
        accept: ({ count }) => Number(count) === place,
      });
      return { answer, leave: () => post('lease/revoke', { ID }) };
    };
    const [first, second, third] = [await enter(1), await enter(2), await enter(3)];
    await first.answer;
    await second.leave();
    await first.leave();
    expect(await third.answer).toHaveProperty('header');
    expect(await second.answer).toMatchObject({ message: 'mutex: session is expired' });
  },
);
