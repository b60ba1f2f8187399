import { ChaosError } from '../../errors.ts';
import { showValue } from '../../util/show-value.ts';
import { EXPECTED_GENERATOR, isGenerator } from './generator.ts';

/** Throws `bad_arguments` for an argument of `gen[name]` unless it is valid. */
export function expectArgument(name: string, isValid: boolean, expected: string, found: unknown): void {
  if (!isValid)
    throw new ChaosError('bad_arguments', `gen.${name}: expected ${expected}, found ${showValue(found)}`);
}

export function expectGenerators(name: string, ...generators: readonly unknown[]): void {
  for (const generator of generators)
    expectArgument(name, isGenerator(generator), EXPECTED_GENERATOR, generator);
}

export function expectAmount(name: string, amount: number): void {
  expectArgument(name, Number.isFinite(amount) && amount >= 0, 'a number of at least 0', amount);
}

export function expectCount(name: string, count: number, least: number): void {
  expectArgument(name, Number.isInteger(count) && count >= least, `a whole number from ${least}`, count);
}
