import { PassThrough } from 'node:stream';
import { setImmediate as settled } from 'node:timers/promises';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { InputThrottle, MAX_POSTPONED_MS } from './input-throttle.ts';

it('the input throttle reads 256 KiB per tick, and adds a pause after a request was refused', () => {
  const [clock, socket, memory] = [new VirtualClock(), new PassThrough(), { refusals: 0 }];
  const postpones = new InputThrottle(clock).follow(socket, memory);
  const piecesAfter = (ms: number): number => {
    clock.advance(ms);
    clock.runDeferred();
    let pieces = 0;
    while (!postpones(Buffer.alloc(65_536))) pieces++;
    return pieces;
  };
  expect([piecesAfter(0), piecesAfter(0), socket.isPaused()]).toEqual([4, 4, true]);
  memory.refusals++;
  expect([piecesAfter(0), piecesAfter(19), piecesAfter(1), piecesAfter(0)]).toEqual([4, 0, 4, 4]);
});

function setUp() {
  const clock = new VirtualClock();
  const deferred: (() => void)[] = [];
  const throttle = new InputThrottle({
    schedule: (ms, run) => clock.schedule(ms, run),
    monotonicNow: () => clock.monotonicNow(),
    defer: (run) => void deferred.push(run),
  });
  const socket = new PassThrough();
  const postpones = throttle.follow(socket, { refusals: 0 });
  const read = { text: '' };
  socket.on('data', (piece: Buffer) => {
    if (!postpones(piece)) read.text += piece.toString();
  });
  /** One tick of the event loop, in which `input` arrives. */
  const tick = async ({ accepts = true, ms = 1, input = '' }): Promise<string> => {
    if (accepts) throttle.onAccept();
    socket.write(input);
    await settled();
    clock.advance(ms);
    for (const run of deferred.splice(0)) run();
    await settled();
    return read.text;
  };
  return { tick, deferred };
}

it('the input throttle postpones input while new connections keep arriving', async () => {
  const { tick, deferred } = setUp();
  expect(await tick({ accepts: false, input: 'a' })).toBe('a');
  expect(await tick({ input: 'b' })).toBe('a');
  expect(await tick({ input: 'c' })).toBe('a');
  expect(await tick({ accepts: false, input: 'd' })).toBe('abcd');
  expect(deferred).toEqual([]);
});

it('the input throttle serves input for half of the time during a flood of connections', async () => {
  const { tick } = setUp();
  const ms = MAX_POSTPONED_MS / 2;
  const seen: string[] = [];
  for (const input of 'abcdef') seen.push(await tick({ ms, input }));
  expect(seen).toEqual(['', 'ab', 'abc', 'abcd', 'abcd', 'abcdef']);
});
