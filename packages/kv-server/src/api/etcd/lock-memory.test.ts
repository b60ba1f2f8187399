import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

const NAME_BYTES = 60_000;
const name = btoa('n'.repeat(NAME_BYTES));

async function setUp() {
  const server = await startAlone({ memoryBytes: 64 * 2 ** 30 });
  onTestFinished(() => server.end());
  const post = (path: string, body: object, signal: AbortSignal | null = null): Promise<Response> =>
    fetch(`${server.clientUrl}/v3/${path}`, { method: 'POST', body: JSON.stringify(body), signal });
  return { server, post, reserve: vi.spyOn(server.service.memoryGuard, 'reserveWatchKeys') };
}

it('locks and elections reserve memory for a long name, and are refused without it', async () => {
  const { post, reserve } = await setUp();
  const paths = ['lock/lock', 'election/campaign', 'election/leader', 'election/observe'];
  reserve.mockReturnValue(null);
  for (const path of paths) expect(await (await post(path, { name })).text()).toContain('too many requests');

  let open = 0;
  reserve.mockImplementation(() => {
    let isOpen = true;
    open++;
    return () => {
      if (isOpen) open--;
      isOpen = false;
    };
  });
  for (const path of ['lock/lock', 'election/leader']) await (await post(path, { name })).text();
  expect(open).toBe(0);
  const leave = new AbortController();
  for (const path of ['election/campaign', 'election/observe'])
    post(path, { name }, leave.signal).catch(() => undefined);
  await until('both calls to wait, each with its watch', () => open === 4);
  leave.abort();
  await until('the memory to be released', () => open === 0);
});

it('a waiter that gets no memory for its watch pauses between its reads, and still gets the lock', async () => {
  const { post, reserve } = await setUp();
  const { key } = (await (await post('lock/lock', { name })).json()) as { key: string };
  const attempts: number[] = [];
  reserve.mockImplementation((bytes) => {
    if (bytes >= 2 * NAME_BYTES) return () => undefined;
    attempts.push(performance.now());
    return null;
  });
  const waiting = post('lock/lock', { name });
  await until('three attempts to watch', () => attempts.length >= 3);
  expect((attempts[2] as number) - (attempts[0] as number)).toBeGreaterThan(200);
  await post('lock/unlock', { key });
  expect(await (await waiting).json()).toHaveProperty('key');
});
