import { PassThrough } from 'node:stream';
import { setImmediate as settled } from 'node:timers/promises';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { AcceptPriority, MAX_POSTPONED_MS } from './accept-priority.ts';

function setUp() {
  const clock = new VirtualClock();
  const deferred: (() => void)[] = [];
  const priority = new AcceptPriority({
    monotonicNow: () => clock.monotonicNow(),
    defer: (run) => void deferred.push(run),
  });
  const socket = new PassThrough();
  const read = { text: '' };
  socket.on('data', (piece: Buffer) => {
    if (!priority.postpones(socket, piece)) read.text += piece.toString();
  });
  /** One tick of the event loop, in which `input` arrives. */
  const tick = async ({ accepts = true, ms = 1, input = '' }): Promise<string> => {
    if (accepts) priority.onAccept();
    socket.write(input);
    await settled();
    clock.advance(ms);
    for (const run of deferred.splice(0)) run();
    await settled();
    return read.text;
  };
  return { tick, deferred };
}

it('postpones input until a tick accepts no connection, and keeps its order', async () => {
  const { tick, deferred } = setUp();
  expect(await tick({ accepts: false, input: 'a' })).toBe('a');
  expect(await tick({ input: 'b' })).toBe('a');
  expect(await tick({ input: 'c' })).toBe('a');
  expect(await tick({ accepts: false, input: 'd' })).toBe('abcd');
  expect(deferred).toEqual([]);
});

it('serves input for half of the time in a flood of connections', async () => {
  const { tick } = setUp();
  const ms = MAX_POSTPONED_MS / 2;
  const seen: string[] = [];
  for (const input of 'abcdef') seen.push(await tick({ ms, input }));
  expect(seen).toEqual(['', 'ab', 'abc', 'abcd', 'abcd', 'abcdef']);
});
