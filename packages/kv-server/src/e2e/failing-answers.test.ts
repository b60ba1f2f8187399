import { until } from '@seaworthy/test-support';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';

import { KvStateMachine } from '../machine/kv-state-machine.ts';
import { ChangeMatcher } from '../service/watch/change-matcher.ts';
import { startAlone } from '../testing/server-cluster.ts';

let server: Awaited<ReturnType<typeof startAlone>>;

beforeAll(async () => {
  server = await startAlone();
});
afterEach(() => void vi.restoreAllMocks());
afterAll(() => server.end());

const fail = (): never => {
  throw new RangeError('cannot be encoded');
};
const put = (): Promise<Response> =>
  fetch(`${server.clientUrl}/v3/kv/put`, { method: 'POST', body: '{"key":"YQ=="}' });

it.each([
  ['get', '/v1/kv/a', undefined],
  ['get', '/v3/kv/range', { method: 'POST', body: '{"key":"YQ=="}' }],
  ['query', '/v3/kv/range', { method: 'POST', body: '{"key":"YQ==","range_end":"Yg=="}' }],
] as const)('an exception while answering a %s fails only that request', async (method, path, init) => {
  await put();
  vi.spyOn(KvStateMachine.prototype, method).mockImplementationOnce(fail);
  expect((await fetch(`${server.clientUrl}${path}`, init)).status).toBe(500);
  expect((await fetch(`${server.clientUrl}${path}`, init)).status).toBe(200);
});

it("an exception while reading a watch's changes ends only that watch", async () => {
  const events = await fetch(`${server.clientUrl}/v1/watch?key=a`);
  await until('one watch', () => server.service.watching, { accept: (found) => found === 1 });
  vi.spyOn(ChangeMatcher.prototype, 'knownOf').mockImplementationOnce(fail);
  expect((await put()).status).toBe(200);
  expect(await events.text()).not.toContain('changes');
  expect(server.service.refusals.get('internal')).toBeGreaterThan(0);
  expect(server.service.watching).toBe(0);
});
