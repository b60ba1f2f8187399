import { connect, type ClientTracer } from '@seaworthy/client';
import { peekOperation } from '@seaworthy/client/wire';
import { until } from '@seaworthy/test-support';
import { expect, it, onTestFinished, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';

it('a client records spans for its calls, and none for the work that outlasts them', async () => {
  const server = await startAlone();
  onTestFinished(() => server.end());
  const spanContext = () => ({ traceId: 'a'.repeat(32), spanId: 'b'.repeat(16), traceFlags: 1 });
  const startSpan = vi.fn<ClientTracer['startSpan']>(() => ({
    spanContext,
    setStatus: vi.fn(),
    end: vi.fn(),
  }));
  const options = { endpoints: [server.clientUrl], timeoutMs: 60_000 };
  await using kv = await connect({ ...options, tracer: { startSpan } });
  await using other = await connect(options);
  const calls = [
    () => kv.mirror({ prefix: 'flags/', maxLagMs: 1_000 }),
    () => kv.register('me', 'here', { ttlMs: 600_000 }),
  ];
  for (const call of calls) {
    await call();
    expect(startSpan).toHaveBeenCalled();
    startSpan.mockClear();
  }

  await other.delete('me');
  await until('the key to be registered again', async () => (await other.get('me')) !== null);
  expect(startSpan).not.toHaveBeenCalled();

  const { mock } = vi.spyOn(server.service, 'execute');
  const hasSeen = (op: string): boolean => mock.calls.some(([encoded]) => peekOperation(encoded) === op);
  const lease = await kv.lease({ ttlMs: 1_000 });
  const ofGrant = startSpan.mock.calls.length;
  mock.calls.length = 0;
  await until(
    'a renewal and a read of the mirror',
    () => (hasSeen('txn') || lease.signal.aborted) && hasSeen('query'),
  );
  expect(startSpan).toHaveBeenCalledTimes(ofGrant);
});
