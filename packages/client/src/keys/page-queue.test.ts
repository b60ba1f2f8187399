import { liveBytes } from '@seaworthy/test-support';
import { expect, it } from 'vitest';

import { PageQueue, type Page } from './page-queue.ts';

it.each([20, 200, 20_000])(
  'the page queue holds 4 MiB of changes with little memory overhead, in pages of %i bytes',
  async (bytes) => {
    const frame = new Uint8Array(65_536);
    const page = {
      succeeded: true,
      revision: 1,
      current: null,
      session: 0,
      result: frame.subarray(0, bytes),
    };
    const queue = new PageQueue();
    const before = await liveBytes();
    let count = 1;
    while (queue.add(page)) count++;
    expect(count).toBe(Math.ceil((4 * 1_048_576) / bytes));
    expect((await liveBytes()) - before).toBeLessThan(8 * 1_048_576);
    expect((await queue.next())?.result?.buffer.byteLength).toBeLessThan(bytes + 64);
  },
);

it('the page queue returns pages of mixed sizes intact and in order, while more pages are added', async () => {
  const sizes = [0, 1, 30, 2_036, 2_037, 5, 16_372, 70_000, 0, 900];
  const pages = Array.from({ length: 400 }, (_, at) => ({
    revision: 2 ** 40 + at,
    result: new Uint8Array(at < 200 ? (sizes[at % sizes.length] ?? 0) : at).fill(at),
  }));
  const queue = new PageQueue();
  const taken = [];
  for (const [at, page] of pages.entries()) {
    queue.add(page);
    if (at % 3 === 0) taken.push(await queue.next());
  }
  queue.end();
  for (let page = await queue.next(); page !== null; page = await queue.next()) taken.push(page);
  const textOf = (page: Page | null): string =>
    `${page?.revision} ${Buffer.from(page?.result ?? []).toString('hex')}`;
  expect(taken.map(textOf)).toEqual(pages.map(textOf));
});
