import { expect, it } from 'vitest';
import { Slab } from './slab.ts';

it('a slab hands out zeroed pieces that do not overlap', () => {
  const slab = new Slab();
  const pieces = Array.from({ length: 500 }, (_, number) => slab.take((number * 37) % 900));
  for (const [number, piece] of pieces.entries()) {
    expect(piece).toEqual(new Uint8Array((number * 37) % 900));
    piece.fill(255);
  }
  expect(new Set(pieces.map(({ buffer }) => buffer)).size).toBeLessThan(20);
});

it('a slab allocates a separate buffer for a large piece', () => {
  const slab = new Slab();
  slab.take(10);
  expect(slab.take(100_000).buffer.byteLength).toBe(100_000);
});
