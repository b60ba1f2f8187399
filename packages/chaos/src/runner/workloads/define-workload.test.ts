import { describe, expect, it } from 'vitest';

import { checkersOf } from '../checkers/checkers-of.ts';
import type { CompletedOperation } from '../history/completed-operation.ts';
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

  it('keeps the methods and getters of a class working, also if they use private fields', () => {
    class Reads implements WorkloadDefinition {
      readonly #word = 'reads';
      readonly done = 'acknowledged';
      readonly generator = PLAIN.generator;

      get name(): string {
        return this.#word;
      }

      checker(): string[] {
        return [];
      }

      describe(): string {
        return `one of the ${this.#word}`;
      }
    }
    const workload = defineWorkload(new Reads());
    expect(isDoneWhenAcknowledged(workload)).toBe(true);
    expect(workload.name).toBe('reads');
    expect(workload.describe?.({} as CompletedOperation)).toBe('one of the reads');
    expect(checkersOf(workload).map(({ name }) => name)).toEqual(['reads']);
  });
});
