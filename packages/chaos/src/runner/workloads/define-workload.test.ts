import { describe, expect, it } from 'vitest';

import { defineWorkload, isDoneWhenAcknowledged, type WorkloadDefinition } from './workload.ts';

const PLAIN: WorkloadDefinition = {
  name: 'plain',
  generator: () => ({ f: 'read' }),
  checker: () => [],
};

describe("`done: 'acknowledged'`", () => {
  it('is not mistaken for a missing `done`, or for a `done` that the user wrote', () => {
    const done = { ask: () => undefined, when: () => true };
    expect(isDoneWhenAcknowledged(defineWorkload(PLAIN))).toBe(false);
    expect(isDoneWhenAcknowledged(defineWorkload({ ...PLAIN, done }))).toBe(false);
  });

  it('is recognized by a registered symbol, which another copy of the package sets too', () => {
    const done = {
      ask: () => undefined,
      when: () => true,
      [Symbol.for('seaworthy.chaos.acknowledged')]: true,
    };
    expect(isDoneWhenAcknowledged(defineWorkload({ ...PLAIN, done }))).toBe(true);
  });

  it('keeps the methods of a workload that is an instance of a class', () => {
    class Reads implements WorkloadDefinition {
      readonly name = 'reads';
      readonly done = 'acknowledged';
      readonly generator = PLAIN.generator;

      checker(): string[] {
        return [];
      }
    }
    const workload = defineWorkload(new Reads());
    expect(isDoneWhenAcknowledged(workload)).toBe(true);
    expect(workload).toBeInstanceOf(Reads);
  });
});
