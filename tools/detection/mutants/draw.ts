import { ChaosError } from '../../../packages/chaos/src/errors.ts';
import { AREAS } from '../marks/areas.ts';
import { chooseMutants } from './choose.ts';
import { Compiler } from './compiler.ts';
import { findMutants } from './find-mutants.ts';
import { applyChange, RULES, type Mutant } from './mutant.ts';
import type { MutantOptions } from './options.ts';
import { PACKAGES, readSources } from './sources.ts';

/** A mutant, with its file's original (`sound`) and mutated text. */
export interface Drawn {
  readonly mutant: Mutant;
  readonly sound: string;
  readonly text: string;
}

export interface Draw {
  readonly drawn: readonly Drawn[];
  /** The ids of mutants that did not compile and were replaced by others. */
  readonly refused: readonly string[];
}

/** Finds the mutants that are named, or draws as many as are wanted in each package. */
export function drawMutants(packages: string, options: MutantOptions): Draw {
  const mutated = options.marks === null ? PACKAGES : AREAS;
  const sources = mutated.map((each) => readSources(packages, each));
  const texts = new Map(sources.flat().map(({ file, text }) => [file, text]));
  const complete = (mutant: Mutant): Drawn => {
    const sound = texts.get(mutant.file) ?? '';
    return { mutant, sound, text: applyChange(sound, mutant) };
  };
  const compiler = new Compiler(packages);
  const whyRefused = (mutant: Mutant): string | null => compiler.refuses(mutant.file, complete(mutant).text);

  if (options.only.length > 0) {
    const all = sources.flat().flatMap(findMutants);
    const named = options.only.map((id) => all.find((mutant) => mutant.id === id) ?? unknown(id));
    for (const mutant of named) {
      const error = whyRefused(mutant);
      if (error !== null) throw refusal(`the compiler refuses ${mutant.id}: ${error}`);
    }
    return { drawn: named.map(complete), refused: [] };
  }

  const refused: string[] = [];
  const accepts = (mutant: Mutant): boolean => {
    const isAccepted = whyRefused(mutant) === null;
    if (!isAccepted) refused.push(mutant.id);
    return isAccepted;
  };
  const drawn = mutated.flatMap(({ name }, position) => {
    if (!options.packages.includes(name)) return [];
    const { seed, each: count } = options;
    const firstRule = (position * count) % RULES.length;
    const mutants = (sources[position] ?? []).flatMap(findMutants);
    return chooseMutants(mutants, { seed, count, firstRule, accepts });
  });
  return { drawn: drawn.map(complete), refused };
}

function unknown(id: string): never {
  throw refusal(`--only: there is no mutant ${id}; --list prints some`);
}

function refusal(message: string): ChaosError {
  return new ChaosError('bad_arguments', message);
}
