import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import { VirtualClock } from '@seaworthy/core/testing';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { WebSocket } from 'ws';

import { LiveFeed, type LiveLine } from './live-feed.ts';
import { LiveSockets } from './live-sockets.ts';

describe('live pages over WebSockets', () => {
  const clock = new VirtualClock();
  let feed: LiveFeed;
  let isOver: boolean;
  let server: Server;
  let url: string;

  beforeEach(async () => {
    isOver = false;
    feed = new LiveFeed({ clock, probes: () => [], isOver: () => isOver });
    const sockets = new LiveSockets(feed, clock);
    server = createServer().listen(0, '127.0.0.1');
    server.on('upgrade', (request, socket, head) => {
      expect(sockets.isFor(request)).toBe(true);
      sockets.upgrade(request, socket, head);
    });
    await once(server, 'listening');
    url = `ws://127.0.0.1:${(server.address() as AddressInfo).port}/v1/live`;
  });

  afterEach(async () => {
    await new Promise((resolve) => server.close(resolve));
  });

  it('receive the lines of the feed until the server stops', async () => {
    feed.note('healed everything');
    const viewer = new WebSocket(url);
    const [data] = (await once(viewer, 'message')) as [Buffer];
    expect(JSON.parse(data.toString()) as LiveLine).toMatchObject({
      kind: 'deed',
      text: 'healed everything',
    });
    const closed = once(viewer, 'close');
    isOver = true;
    clock.advance(250);
    expect((await closed)[0]).toBe(1001);
    expect(feed.viewers).toBe(0);
  });

  it('are disconnected if they do not read', async () => {
    const viewer = new WebSocket(url);
    await once(viewer, 'message');
    viewer.pause();
    await until(
      'the slow viewer to be dropped',
      () => {
        feed.note('x'.repeat(1_048_576));
        clock.advance(250);
        return feed.viewers === 0;
      },
      { intervalMs: 1 },
    );
    viewer.terminate();
  });

  it('are refused if they come from another origin', async () => {
    const viewer = new WebSocket(url, { origin: 'http://example.com' });
    const [error] = (await once(viewer, 'error')) as [Error];
    expect(error.message).toContain('403');
    expect(feed.viewers).toBe(0);
  });
});
