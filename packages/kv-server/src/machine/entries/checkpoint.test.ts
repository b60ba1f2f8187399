import { expect, it } from 'vitest';

import { put, Replica } from '../../testing/replica.ts';
import { encodeCheckpoint } from './checkpoint.ts';

it('a checkpoint is not written below feature level 5', () => {
  expect([1, 2, 3, 4].map(encodeCheckpoint)).toEqual([null, null, null, null]);
});

it('a checkpoint lets the state be captured at its index, and changes no revision', () => {
  const replica = new Replica(5);
  replica.do(put('a', '1'));
  const { machine } = replica;
  const seen: number[][] = [];
  machine.onCheckpoint = (index) => seen.push([index, machine.lastIndex]);
  replica.apply(encodeCheckpoint(5) as Uint8Array);
  expect([seen, machine.revision]).toEqual([[[3, 3]], 1]);
});
