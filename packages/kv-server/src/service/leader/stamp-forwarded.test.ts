import { CommandReader, encodeCommand } from '@seaworthy/client/wire';
import { expect, it } from 'vitest';

import { decodeAccess, encodeAccess } from '../../machine/access/changes.ts';
import { encodeBatch } from '../../machine/entries/batch.ts';
import { encodeLevel, NEWEST_LEVEL } from '../../machine/entries/level.ts';
import { encodeTraces } from '../../machine/entries/traces.ts';
import { withLogTime } from './stamp-forwarded.ts';

const PUT = encodeCommand({ op: 'put', key: Buffer.from('k'), value: Buffer.from('v') });
const TRACES = encodeTraces([new Uint8Array(25), new Uint8Array(25)]);

it('a forwarded command gets the time in a copy', () => {
  expect(new CommandReader().read(withLogTime(PUT, 7)).time).toBe(7);
  expect(new CommandReader().read(PUT).time).toBe(0);
  expect(decodeAccess(withLogTime(encodeAccess({ do: 'enable' }), 7), NEWEST_LEVEL)).toMatchObject({
    time: 7,
  });
});

it('each command of a forwarded batch gets the time, and its other records stay as they are', () => {
  const stamped = encodeBatch([TRACES, withLogTime(PUT, 7), withLogTime(PUT, 7)]);
  expect([...withLogTime(encodeBatch([TRACES, PUT, PUT]), 7)]).toEqual([...stamped]);
});

it.each([
  ['has no time', encodeLevel(NEWEST_LEVEL)],
  ['is cut short', PUT.subarray(0, 20)],
  ['is a malformed batch', encodeBatch([PUT]).subarray(0, 36)],
])('a forwarded entry that %s stays as it is', (_, entry) => {
  expect([...withLogTime(entry, 7)]).toEqual([...entry]);
});
