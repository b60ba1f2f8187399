import { Hono } from 'hono';
import { expect, it, vi } from 'vitest';

import { startAlone } from '../../testing/server-cluster.ts';
import { stream, type Outgoing } from '../grpc/method.ts';
import { GrpcError } from '../grpc/status.ts';
import { addEtcdRoutes, type GatewayOptions } from './gateway.ts';
import { leaseKeepAliveResponse, leaseRequest } from './messages.ts';

it('the gateway drops the messages of a stream after its client has disconnected', async ({
  onTestFinished,
}) => {
  const server = await startAlone();
  onTestFinished(() => server.end());
  const onGone = vi.fn();
  const opened: Outgoing<object>[] = [];
  const method = stream(leaseRequest, leaseKeepAliveResponse, (outgoing) => {
    opened.push(outgoing);
    return { onMessage: vi.fn(), onEnd: vi.fn(), onGone };
  });
  const app = new Hono();
  const methods = { get: () => method } as unknown as GatewayOptions['methods'];
  addEtcdRoutes(app, { service: server.service, methods, onInternal: () => expect.unreachable() });
  const response = await app.request('/v3/lease/keepalive', { method: 'POST', body: '{"ID":5}' });
  await response.body?.cancel();
  expect(onGone).toHaveBeenCalledOnce();
  const [outgoing] = opened as [Outgoing<object>];
  expect(() => outgoing.send({ ID: 5 })).not.toThrow();
  expect(() => outgoing.fail(new GrpcError('unavailable', 'no leader'))).not.toThrow();
  expect(() => outgoing.end()).not.toThrow();
});

it.each([
  [{ 'grpc-metadata-hasleader': 'true' }, true],
  [{}, false],
])(
  'the gateway tells the method whether the client requires a leader (headers: %j)',
  async (headers, needsLeader) => {
    const server = await startAlone();
    const wishes: boolean[] = [];
    const method = stream(leaseRequest, leaseKeepAliveResponse, (outgoing, call) => {
      wishes.push(call.needsLeader);
      return { onMessage: vi.fn(), onEnd: () => outgoing.end(), onGone: vi.fn() };
    });
    const app = new Hono();
    const methods = { get: () => method } as unknown as GatewayOptions['methods'];
    addEtcdRoutes(app, { service: server.service, methods, onInternal: () => expect.unreachable() });
    await app.request('/v3/lease/keepalive', { method: 'POST', headers, body: '{"ID":5}' });
    await server.end();
    expect(wishes).toEqual([needsLeader]);
  },
);
