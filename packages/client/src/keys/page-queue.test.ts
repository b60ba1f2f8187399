import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { PageQueue } from './page-queue.ts';

it.each([20, 200, 20_000])('is full at about 4 MiB of memory with pages of %i bytes', async (bytes) => {
  const frame = new Uint8Array(65_536);
  const page = { succeeded: true, revision: 1, current: null, session: 0, result: frame.subarray(0, bytes) };
  const queue = new PageQueue();
  const before = await liveBytes();
  while (queue.add(page));
  expect((await liveBytes()) - before).toBeLessThan(6 * 1_048_576);
  expect((await queue.next())?.result?.buffer.byteLength).toBe(bytes);
});
