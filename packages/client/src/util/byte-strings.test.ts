import { expect, it } from 'vitest';

import { binaryString, compareBytes } from './byte-strings.ts';

const SAMPLES = [[], [0], [0, 0], [1], [127, 255], [128], [159, 1], [255]].map((it) => Uint8Array.from(it));

it('compareBytes orders bytes as Buffer.compare does', () => {
  for (const a of SAMPLES)
    for (const b of SAMPLES) expect(Math.sign(compareBytes(a, b))).toBe(Buffer.compare(a, b));
});

it('binaryString maps each byte to the character with that code, for input of any length', () => {
  for (const bytes of [...SAMPLES, Uint8Array.from({ length: 300_001 }, (_, at) => at)])
    expect(binaryString(bytes)).toBe(Buffer.from(bytes).toString('latin1'));
});
