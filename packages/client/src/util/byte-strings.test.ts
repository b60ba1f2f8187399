import { expect, it } from 'vitest';

import { binaryString, compareBytes } from './byte-strings.ts';

const SAMPLES = [[], [0], [0, 0], [1], [127, 255], [128], [159, 1], [255]].map((it) => Uint8Array.from(it));

it('orders bytes as Node does', () => {
  for (const a of SAMPLES)
    for (const b of SAMPLES) expect(Math.sign(compareBytes(a, b))).toBe(Buffer.compare(a, b));
});

it('gives each byte the character of its number, at any length', () => {
  for (const bytes of [...SAMPLES, Uint8Array.from({ length: 300_001 }, (_, at) => at)])
    expect(binaryString(bytes)).toBe(Buffer.from(bytes).toString('latin1'));
});
