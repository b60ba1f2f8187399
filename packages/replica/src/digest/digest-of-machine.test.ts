import { systemClock } from '@seaworthy/core';
import { expect, it } from 'vitest';

import { StateHold } from '../machine/state-hold.ts';
import type { JsonStateMachine } from '../machine/types.ts';
import { digestOfMachine, resultsBeginApart } from './digest-of-machine.ts';

function digestOf(parts: Partial<JsonStateMachine>, value = 1): ReturnType<typeof digestOfMachine> {
  const machine = { apply: () => null, snapshot: () => null, restore: () => undefined, ...parts };
  return digestOfMachine(machine, {
    isJson: true,
    results: { since: 1, value },
    hold: new StateHold(systemClock),
  });
}

it("the default digest covers the results and the JSON snapshot, and ignores the order of the snapshot's keys", () => {
  const one = digestOf({ snapshot: () => ({ a: { x: 1, y: 2 }, b: [1, 2] }) });
  expect(digestOf({ snapshot: () => ({ b: [1, 2], a: { y: 2, x: 1 } }) })).toEqual(one);
  expect(digestOf({ snapshot: () => ({ a: { x: 1, y: 2 }, b: [2, 1] }) })).not.toEqual(one);
  expect(digestOf({ snapshot: () => ({ a: { x: 1, y: 2 }, b: [1, 2] }) }, 2)).not.toEqual(one);
});

it("a machine's own digest() replaces the default digest, and a long result is shortened", () => {
  expect(digestOf({ digest: () => 8 }).value).toBe('8');
  expect(digestOf({ digest: () => Uint8Array.of(1, 255) }).value).toBe('01ff');
  expect(digestOf({ digest: () => 'x'.repeat(100_000) }).value).toHaveLength(32);
});

it("the digest's version changes with the machine's level, and with whether the machine has its own digest()", () => {
  const versions = [{}, { level: 2 }, { digest: () => 1 }].map((parts) => digestOf(parts).version);
  expect(new Set(versions).size).toBe(3);
});

it('the default digest avoids the version "level 1", which older releases use for an incompatible digest', () => {
  expect(digestOf({}).version).not.toBe('level 1');
  expect(digestOf({ digest: () => 1 }).version).toBe('level 1, own');
});

it('result checksums need a restart only if members at the same level began them at different indexes', () => {
  const { version } = digestOf({});
  expect(resultsBeginApart([version, version, 'level 1', 'level 2, results since 9'])).toBe(false);
  expect(resultsBeginApart([version, 'level 1, results since 9'])).toBe(true);
});

it.each([
  [() => undefined, 'undefined'],
  [() => ({}), 'object'],
  [() => Promise.reject(new Error('late')), 'a promise'],
])('a digest() that returns the wrong type causes an error that names the type', (digest, type) => {
  expect(() => digestOf({ digest: digest as never })).toThrow(`and returned ${type}`);
});
