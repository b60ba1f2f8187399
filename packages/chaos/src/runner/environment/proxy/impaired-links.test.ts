import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { ImpairedLinks } from './impaired-links.ts';

const UP = { from: '@test', to: 'db', port: 1 };
const DOWN = { from: 'db', to: '@test', port: 1 };
/** 100 KB/s. */
const NARROW = { bitsPerSecond: 800_000 };

/** The proxy's socket to the client or to the node. Calling `push` simulates data from that peer. */
class End extends Duplex {
  received = 0;

  override _read(): void {}

  override _write(chunk: Buffer, _: string, done: () => void): void {
    this.received += chunk.length;
    done();
  }

  resetAndDestroy(): void {
    this.destroy();
  }
}

let links: ImpairedLinks;

beforeEach(() => {
  vi.useFakeTimers();
  links = new ImpairedLinks();
});
afterEach(() => void vi.useRealTimers());

function open(): { client: End; node: End; dial: () => void } {
  const [client, node, dial] = [new End(), new End(), vi.fn<() => void>()];
  for (const end of [client, node]) end.on('error', () => undefined);
  links.carry(UP, client as Duplex as Socket, node as Duplex as Socket, dial);
  return { client, node, dial };
}

it.each(['client', 'node'] as const)(
  'a narrow link frees the bandwidth of a download whose %s has disconnected',
  async (end) => {
    links.shape('narrow', [DOWN], NARROW);
    const [first, second] = [open(), open()];
    first.node.push(Buffer.alloc(1_000_000));
    await vi.advanceTimersByTimeAsync(100);
    first[end].destroy(new Error('reset'));
    second.node.push(Buffer.alloc(100_000));
    await vi.advanceTimersByTimeAsync(1200);
    expect(second.client.received).toBe(100_000);
    expect([first.client.destroyed, first.node.destroyed]).toEqual([true, true]);
  },
);

it('a download keeps the bandwidth of a slow link while other connections send very little', async () => {
  links.shape('narrow', [DOWN], NARROW);
  links.shape('latency', [DOWN], { delayMs: 300 });
  const download = open();
  download.node.push(Buffer.alloc(100_000));
  for (let ms = 0; ms < 1400; ms += 100) {
    open().node.push('x');
    await vi.advanceTimersByTimeAsync(100);
  }
  expect(download.client.received).toBe(100_000);
});

it('bytes that a cut held back are delayed only by the latencies that remain when it heals', async () => {
  for (const delayMs of [100, 200, 400]) links.shape(String(delayMs), [DOWN], { delayMs });
  links.addRule('cut', { action: 'drop', links: [DOWN] });
  const { client, node } = open();
  node.push('x');
  await vi.advanceTimersByTimeAsync(5000);
  links.unshape('400');
  links.removeRule('cut');
  await vi.advanceTimersByTimeAsync(299);
  expect(client.received).toBe(0);
  await vi.advanceTimersByTimeAsync(1);
  expect(client.received).toBe(1);
});

it('a new connection does not reach the node until the cut has healed', () => {
  links.addRule('cut', { action: 'drop', links: [UP] });
  const { dial } = open();
  expect(dial).not.toHaveBeenCalled();
  links.removeRule('cut');
  expect(dial).toHaveBeenCalledOnce();
});

it.each([UP, DOWN])(
  'a reset rule resets a new connection only after the cut from $from has healed',
  async (link) => {
    links.addRule('cut', { action: 'drop', links: [link] });
    links.addRule('reset', { action: 'reset', links: [UP] });
    const { client } = open();
    await vi.advanceTimersByTimeAsync(1000);
    expect(client.destroyed).toBe(false);
    links.removeRule('cut');
    await vi.advanceTimersByTimeAsync(0);
    expect(client.destroyed).toBe(true);
  },
);
