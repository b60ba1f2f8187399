import { expect, it, onTestFinished, vi } from 'vitest';

import { createClient } from '../connect.ts';

it('setUser warns about a password that cannot be encoded as UTF-8', async () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  await using client = createClient({ endpoints: '127.0.0.1:1' });
  const signal = AbortSignal.abort();
  for (const password of ['whole 😀', 'half \ud83d'])
    await expect(client.access.setUser('ada', { password, signal })).rejects.toThrow();
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringContaining('lone surrogate')]);
});
