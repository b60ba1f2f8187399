import { expect, it } from 'vitest';

import { createClient } from '../connect.ts';

it.each([
  ['whole 😀', 'aborted'],
  ['half \ud83d', 'invalid_argument'],
  ['W\uFFFDrtchen', 'invalid_argument'],
])('setUser refuses a password only if other passwords would match it: %j', async (password, code) => {
  await using client = createClient({ endpoints: '127.0.0.1:1' });
  const signal = AbortSignal.abort();
  await expect(client.access.setUser('ada', { password, signal })).rejects.toMatchObject({ code });
});
