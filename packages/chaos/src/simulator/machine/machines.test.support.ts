import { deserialize, serialize } from 'node:v8';

import type { Entry } from '@seaworthy/core';
import { defineModel, ILLEGAL } from '@seaworthy/porcupine';
import type { AnyStateMachine, ApplyContext } from '@seaworthy/replica';

import { simulate, SimulationError, type SimulatedClient, type SimulationOptions } from '../index.ts';
import { chooseMachinePlan } from './plan.ts';

export class Counter {
  value = 0;

  apply(amount: number): number {
    return (this.value += amount);
  }

  snapshot(): { value: number } {
    return { value: this.value };
  }

  restore({ value }: { value: number }): void {
    this.value = value;
  }
}

/** A counter that adds the first byte of each command. It returns its snapshot either whole or in parts. */
export class ByteCounter {
  #value = 0;
  readonly #hasParts: boolean;

  constructor(hasParts: boolean) {
    this.#hasParts = hasParts;
  }

  get value(): number {
    return this.#value;
  }

  apply(commands: readonly Entry[]): number[] {
    return commands.map(({ data }) => (this.#value += data[0] ?? 0));
  }

  snapshot(): Uint8Array | AsyncIterable<Uint8Array> {
    const bytes = Buffer.from(String(this.#value));
    return this.#hasParts ? partsOf(() => bytes) : bytes;
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    let text = '';
    for await (const chunk of chunks) text += Buffer.from(chunk).toString();
    this.#value = Number(text);
  }
}

interface Sums {
  total: number;
  highest: number;
}

/**
 * A counter that adds the first byte of each command. All its state is private, and its snapshot is the output of
 * `v8.serialize`.
 */
export class Hidden {
  #sums: Sums = { total: 0, highest: 0 };
  /** This counter imitates anything that makes equal states serialize to different bytes. */
  #restores = 0;
  readonly #forgets: boolean;

  constructor({ forgets = false } = {}) {
    this.#forgets = forgets;
  }

  get sums(): Sums {
    return this.#sums;
  }

  apply(entries: readonly (Entry & ApplyContext)[]): unknown[] {
    return entries.map(({ data }) => {
      const [amount = 0] = data;
      // The state machine owns these bytes, so it may overwrite them.
      data.fill(0);
      this.#sums.highest = Math.max(this.#sums.highest, amount);
      return (this.#sums.total += amount);
    });
  }

  snapshot(): Uint8Array {
    return serialize([this.#forgets ? { ...this.#sums, highest: 0 } : this.#sums, this.#restores]);
  }

  async restore(chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const parts: Uint8Array[] = [];
    for await (const chunk of chunks) parts.push(chunk);
    [this.#sums] = deserialize(Buffer.concat(parts)) as [Sums];
    this.#restores++;
  }
}

export async function* partsOf(bytes: () => Uint8Array): AsyncIterable<Uint8Array> {
  yield await Promise.resolve(bytes());
}

/** A read is an addition of 0. */
export const counterModel = defineModel<number, number | Uint8Array, number>({
  name: 'counter',
  init: () => 0,
  step: (state, input, output) => {
    const next = state + (typeof input === 'number' ? input : (input[0] ?? 0));
    return output === undefined || output === next ? next : ILLEGAL;
  },
});

export async function addOne({ replica }: SimulatedClient<Counter>): Promise<void> {
  await replica().propose(1);
}

/**
 * Performs up to ten short runs, and returns the error of the first that fails. The failure is not shrunk, because that
 * would take most of a test's time.
 */
export async function failureOf<Machine extends AnyStateMachine, Shared = undefined>(
  options: Omit<SimulationOptions<Machine, Shared>, 'seeds'>,
): Promise<SimulationError> {
  try {
    for (let seed = 1; seed <= 10; seed++) {
      const plan = JSON.stringify(chooseMachinePlan(seed, { clients: 3, durationMs: 3_000, maxQuietMs: 0 }));
      await simulate({ plan, ...options, seeds: undefined as never });
    }
  } catch (error) {
    if (error instanceof SimulationError) return error;
    throw error;
  }
  throw new Error('expected the simulation to fail');
}
