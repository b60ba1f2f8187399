import type { NodeId, TransportHandler } from '@seaworthy/core';
import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { turnClock } from './turn-clock.test.support.ts';
import { formatAddress } from './address.ts';
import { SilentProxy } from './testing/silent-proxy.test.support.ts';
import { RefusingServer } from './testing/refusing-server.test.support.ts';
import { A, B, SocketWorld } from './testing/socket-world.test.support.ts';
import type { WebSocketTransport } from './web-socket-transport.ts';

const DEAF: TransportHandler = {
  onMessage: () => undefined,
  onSnapshotOffer: () => Promise.resolve(0),
  onSnapshot: () => Promise.resolve(),
  onUnreachable: () => undefined,
};

let world: SocketWorld;
const servers: { close(): Promise<void> }[] = [];

beforeEach(() => {
  world = new SocketWorld({ clock: turnClock, limits: { minBackoffMs: 5, maxBackoffMs: 20 } });
});

afterEach(async () => {
  await world.close();
  await Promise.all(servers.splice(0).map((server) => server.close()));
});

/** A proxy that gives a second address to the node that listens on `port`. */
async function way(port: () => number): Promise<SilentProxy> {
  const proxy = new SilentProxy(port);
  await proxy.open();
  servers.push(proxy);
  return proxy;
}

/** A server at an address where the peer cannot be reached. */
async function elsewhere(): Promise<RefusingServer> {
  const server = new RefusingServer(404);
  await server.open();
  servers.push(server);
  return server;
}

function isOpen(transport: WebSocketTransport, peer: NodeId, address: string): boolean {
  const isThere = transport.links().some((link) => link.state === 'open' && link.address === address);
  return isThere && transport.addressOf(peer) === address;
}

describe('a peer', () => {
  it('is reached at the address from the options if the address from the cluster configuration fails', async () => {
    const b = world.create(B);
    b.setPeers(new Map([[A, null]]));
    await b.start(DEAF);
    const [told, given] = [await elsewhere(), await way(() => b.address().port)];
    const a = world.create(A, { peers: { b: given.address } });
    expect(a.addressOf(B)).toBe(given.address);
    a.setPeers(new Map([[B, told.address]]));
    expect(a.addressOf(B)).toBe(told.address);
    await a.start(DEAF);
    await until('the link to where b was given', () => isOpen(a, B, given.address));
    expect(told.requests).toBe(1);
    // Setting the same address again changes nothing.
    a.setPeers(new Map([[B, told.address]]));
    expect(isOpen(a, B, given.address)).toBe(true);
  });

  it('is dialled at its two addresses in turn until it answers', async () => {
    const [there, given] = [await elsewhere(), await elsewhere()];
    let { port } = there;
    const told = await way(() => port);
    const a = world.create(A, { peers: { b: given.address } });
    a.setPeers(new Map([[B, told.address]]));
    await a.start(DEAF);
    await until('several attempts at both', () => there.requests >= 3 && given.requests >= 3);
    expect(Math.abs(there.requests - given.requests)).toBeLessThanOrEqual(1);
    expect(world.warnings.map(({ code, peer }) => [code, peer])).toEqual([
      ['unreachable', B],
      ['unreachable', B],
    ]);
    const b = world.create(B);
    b.setPeers(new Map([[A, null]]));
    await b.start(DEAF);
    ({ port } = b.address());
    await until('the link', () => isOpen(a, B, told.address));
  });

  it('is reached at the new address that it reports after it has moved', async () => {
    const old = await elsewhere();
    // With this backoff, the next attempt to dial would come long after the test has ended.
    const limits = { minBackoffMs: 600_000, maxBackoffMs: 600_000 };
    const a = world.create(A, { peers: { b: old.address }, limits });
    await a.start(DEAF);
    await until('the vain attempt', () => world.warnings.length > 0);
    const here: { address?: string } = {};
    const b = world.create(B, {
      peers: { a: formatAddress(a.address()) },
      facts: () => ({ peerAddress: here.address ?? '' }),
    });
    await b.open();
    here.address = formatAddress(b.address());
    await b.start(DEAF);
    await until('the link to where b is', () => isOpen(a, B, formatAddress(b.address())));
  });

  it('is dialled at the address that it reports if no address is configured', async () => {
    const a = world.create(A);
    await a.start(DEAF);
    a.setPeers(new Map([[B, null]]));
    let peerAddress = 'http://b/';
    const b = world.create(B, { peers: { a: formatAddress(a.address()) }, facts: () => ({ peerAddress }) });
    await b.start(DEAF);
    await until('the introduction', () => a.peerFacts(B) !== undefined);
    expect([a.addressOf(B), a.links()]).toEqual([null, []]);
    peerAddress = formatAddress(b.address());
    b.removePeer(A);
    b.setPeer(A, formatAddress(a.address()));
    await until('the link', () => isOpen(a, B, peerAddress));
  });
});
