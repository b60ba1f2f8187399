import { nodeId, systemClock, term } from '@seaworthy/core';
import { DEFAULT_LIMITS } from '@seaworthy/client/wire';
import { describe, expect, it } from 'vitest';

import { INITIAL_SETTINGS } from '../../machine/entries/settings.ts';
import { KvStateMachine } from '../../machine/kv-state-machine.ts';
import { KvService } from '../../service/kv-service.ts';
import { FakeNode } from '../../testing/fake-node.ts';
import { addKvRoutes } from './kv-routes.ts';
import { Router } from './router.ts';
import { addSessionRoutes } from './session-routes.ts';

/** A node at http://n1:7400 that follows n2. */
function setUp() {
  const machine = new KvStateMachine();
  const node = new FakeNode(machine, systemClock);
  const service = new KvService({
    stateMachine: machine,
    clock: systemClock,
    limits: DEFAULT_LIMITS,
    settings: INITIAL_SETTINGS,
    findUrl: (id) => `http://${id}:7400`,
  });
  node.raiseLevel();
  service.attach(node);
  node.emit({ type: 'role', role: 'follower', term: term(2), leader: nodeId('n2') });
  const router = new Router();
  addKvRoutes(router, service);
  addSessionRoutes(router, service);
  router.finish(() => undefined);
  const append = async (headers: Record<string, string>, origin = ''): Promise<Response> =>
    await router.app.request(`${origin}/v1/kv/a/append`, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers },
      body: '{"value":"x"}',
    });
  return { append, router, machine };
}

describe('a follower that receives HTTP requests', () => {
  it.each<[string, number, Record<string, string>]>([
    ['its advertised address', 200, { host: 'n1:7400' }],
    ['another host', 200, { host: 'localhost:7400' }],
    ['a wish for forwarding', 200, { host: 'n1:7400', 'seaworthy-pass-on': 'true' }],
    ['a wish for a redirect', 307, { host: 'localhost:7400', 'seaworthy-pass-on': 'false' }],
    ['a wish that it does not understand', 400, { 'seaworthy-pass-on': 'maybe' }],
  ])('forwards a write unless it is asked to redirect: %s (status %i)', async (_, status, headers) => {
    const { append, machine } = setUp();
    const response = await append(headers);
    expect([response.status, machine.revision]).toEqual([status, status === 200 ? 1 : 0]);
    if (status === 307) expect(response.headers.get('location')).toBe('http://n2:7400/v1/kv/a/append');
  });

  it.each<[number, Record<string, string>]>([
    [200, {}],
    [503, { 'seaworthy-pass-on': 'false' }],
  ])('answers %i instead of redirecting a TLS client to an address without TLS', async (status, headers) => {
    const response = await setUp().append({ host: 'n1:7400', ...headers }, 'https://n1:7400');
    expect([response.status, response.headers.get('location')]).toEqual([status, null]);
  });

  it('opens a session through the leader, and applies a repeated write in that session only once', async () => {
    const { append, router, machine } = setUp();
    const host = 'localhost:7400';
    const opened = await router.app.request('/v1/sessions', { method: 'POST', headers: { host } });
    const { session } = (await opened.json()) as { session: number };
    const mark = { host, 'seaworthy-session': String(session), 'seaworthy-sequence': '1' };
    expect([(await append(mark)).status, (await append(mark)).status]).toEqual([200, 200]);
    expect(machine.revision).toBe(1);
  });
});
