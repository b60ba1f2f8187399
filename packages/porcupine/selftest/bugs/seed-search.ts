import { compare, compareLong, Disagreement, Tally } from '../agreement/agreement.ts';
import { compareMany } from '../agreement/many.ts';
import { specs } from '../agreement/specs.ts';
import type { AnySpec } from '../agreement/specs.ts';

/** What a seed search prints: the first history about which the checker and the reference differ, or null. */
export interface Catch {
  readonly spec: string;
  readonly seed: number;
  readonly way: string;
  readonly histories: number;
}

/**
 * Explanations are compared more often than in the ordinary agreement test, since the only goal is to find a
 * difference.
 */
const EXPLAIN_EVERY = 2;
const LONG = 10;
const MANY = 100;

let histories = 0;

async function trySeed(spec: AnySpec, seed: number): Promise<void> {
  const tally = new Tally();
  histories += 1;
  compare(spec, seed, tally, { explainEvery: EXPLAIN_EVERY });
  if (seed % LONG === 0) compareLong(spec, seed, tally);
  if (seed % MANY !== 0) return;
  const seeds = Array.from({ length: MANY }, (_, i) => seed - i);
  await compareMany(spec, seeds, tally);
}

async function searchUpTo(last: number): Promise<Catch | null> {
  for (let seed = 1; seed <= last; seed++) {
    for (const spec of specs) {
      try {
        await trySeed(spec, seed);
      } catch (error) {
        if (!(error instanceof Disagreement)) throw error;
        const { way } = error;
        return { spec: spec.name, seed, way, histories };
      }
    }
  }
  return null;
}

process.stdout.write(`${JSON.stringify(await searchUpTo(Number(process.argv[2])))}\n`);
