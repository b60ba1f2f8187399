import { until } from '@seaworthy/test-support';
import { afterEach, expect, it } from 'vitest';

import { closeApis, openApis, Peer } from '../../testing/apis.ts';

afterEach(closeApis);

it('a draining listener answers one more request on a recently used connection before closing it', async () => {
  const apis = await openApis();
  const peer = new Peer(apis);
  await peer.begin('GET', '/livez').answer();
  apis.listener.drain();
  expect(apis.listener.isDrained(100)).toBe(false);
  await new Peer(apis).ended();
  expect(await peer.begin('GET', '/v1/kv/a').answer()).toMatch(/connection: close.*key_not_found/is);
  await until('the listener to drain', () => apis.listener.isDrained(100));
});

it('a draining listener waits for a request whose body is still arriving, but not for an idle connection', async () => {
  const apis = await openApis();
  const [idle, slow] = [new Peer(apis), new Peer(apis)];
  await idle.begin('GET', '/livez').answer();
  const headers = { 'content-type': 'application/octet-stream', 'content-length': 1, expect: '100-continue' };
  await slow.begin('PUT', '/v1/kv/a', headers).received('100 Continue');
  apis.listener.drain();
  apis.idle(1000);
  expect(apis.listener.isDrained(100)).toBe(false);
  slow.socket.write('x');
  await slow.received('"succeeded":true');
  await until('the listener to drain', () => {
    apis.idle(1000);
    return apis.listener.isDrained(100);
  });
});

it("a draining listener keeps a pool's idle connections open while the client moves from one connection to the next", async () => {
  const apis = await openApis();
  const [first, second] = [new Peer(apis), new Peer(apis)];
  await Promise.all([first, second].map((peer) => peer.begin('GET', '/livez').answer()));
  apis.idle(1000);
  apis.listener.drain();
  await first.begin('GET', '/livez').ended();
  await until('the server to see the close', () => apis.listener.connections === 1);
  expect(apis.listener.isDrained(100)).toBe(false);
  apis.idle(100);
  expect(apis.listener.isDrained(100)).toBe(true);
});
