import { PassThrough } from 'node:stream';

import { VirtualClock } from '@seaworthy/core/testing';
import { expect, it } from 'vitest';

import { InputThrottle } from './input-throttle.ts';

it('reads 256 KiB in a tick, and pauses for longer after a refusal', () => {
  const [clock, socket, memory] = [new VirtualClock(), new PassThrough(), { refusals: 0 }];
  const throttle = new InputThrottle(clock, socket, memory);
  const piecesAfter = (ms: number): number => {
    clock.advance(ms);
    clock.runDeferred();
    let pieces = 0;
    while (!throttle.postpones(Buffer.alloc(65_536))) pieces++;
    return pieces;
  };
  expect([piecesAfter(0), piecesAfter(0), socket.isPaused()]).toEqual([4, 4, true]);
  memory.refusals++;
  expect([piecesAfter(0), piecesAfter(19), piecesAfter(1), piecesAfter(0)]).toEqual([4, 0, 4, 4]);
});
