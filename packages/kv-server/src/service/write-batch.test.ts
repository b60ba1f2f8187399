import { encodeCommand } from '@seaworthy/client/wire';
import { expect, it } from 'vitest';

import { WriteBatch } from './write-batch.ts';
import { NO_COST } from './write-cost.ts';

const PUT = encodeCommand({ op: 'put', key: Uint8Array.of(1), value: new Uint8Array(100) });

/** Returns a put that arrived in a frame of `frameBytes`, and the entry of a batch that contains only that put. */
function alone(frameBytes: number): { command: Uint8Array; entry: Uint8Array } {
  const command = new Uint8Array(frameBytes).subarray(9, 9 + PUT.length);
  command.set(PUT);
  const batch = new WriteBatch();
  batch.add(command, () => undefined, true, NO_COST);
  return { command, entry: batch.encode() };
}

it('the entry of a single write does not retain the frame that the write shares with other requests', () => {
  const { entry } = alone(65_536);
  expect([entry, entry.buffer.byteLength]).toEqual([PUT, PUT.length]);
});

it('a batch does not copy a single write that fills its whole frame', () => {
  const { command, entry } = alone(9 + PUT.length);
  expect(entry).toBe(command);
});
