import { startTestCluster } from '@seaworthy/kv-server/testing';
import * as v from 'valibot';
import { expect, expectTypeOf, it } from 'vitest';

it('a typed scope accepts synchronous and asynchronous valibot schemas', async () => {
  await using cluster = await startTestCluster({ client: { timeoutMs: 60_000 } });
  const fields = { name: v.string(), tags: v.optional(v.array(v.string()), []) };
  for (const schema of [v.object(fields), v.objectAsync(fields)]) {
    const users = cluster.client.scope('users/', { schema });
    await users.put('ada', { name: 'Ada' });
    const ada = await users.get('ada');
    expectTypeOf(ada?.value).toEqualTypeOf<{ name: string; tags: string[] } | undefined>();
    expect(ada?.value).toEqual({ name: 'Ada', tags: [] });
    // @ts-expect-error A tag is text.
    await expect(users.put('bob', { name: 'Bob', tags: [1] })).rejects.toMatchObject({
      code: 'invalid_argument',
      issues: [{ path: ['tags', 0] }],
    });
  }
});
