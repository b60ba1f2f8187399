import type { Mutant } from './mutant.ts';
import type { TestCatch } from './run-tests.ts';
import type { SimulatorCatch } from './simulator.ts';

/** The result for one mutant. */
export interface Outcome {
  readonly mutant: Mutant;
  /** Why the mutant is equivalent, if it was explained and therefore not tried. */
  readonly explained: string | null;
  readonly caught: SimulatorCatch | TestCatch | null;
  /** From the beginning of the search to the catch, or to its end. */
  readonly wallMs: number;
}

export interface Summary {
  readonly made: number;
  readonly bySimulator: number;
  readonly byTests: number;
  readonly explained: number;
  readonly missed: number;
  /** The mutation score: the share of unexplained mutants that were caught, from 0 to 1. */
  readonly share: number;
  readonly medianMs: number;
  readonly worstMs: number;
}

/** The lowest mutation score that passes. */
export const ENOUGH = 0.95;

export function summarize(outcomes: readonly Outcome[]): Summary {
  const explained = outcomes.filter((outcome) => outcome.explained !== null).length;
  const caught = outcomes.filter((outcome) => outcome.caught !== null);
  const bySimulator = caught.filter((outcome) => outcome.caught?.by === 'simulator').length;
  const walls = caught.map(({ wallMs }) => wallMs).sort((a, b) => a - b);
  const tried = outcomes.length - explained;
  return {
    made: outcomes.length,
    bySimulator,
    byTests: caught.length - bySimulator,
    explained,
    missed: tried - caught.length,
    share: tried === 0 ? 1 : caught.length / tried,
    medianMs: walls[Math.floor(walls.length / 2)] ?? 0,
    worstMs: walls.at(-1) ?? 0,
  };
}

/** One line about one mutant. */
export function lineOf(outcome: Outcome): string {
  const time = seconds(outcome.wallMs).padStart(8);
  return `${verdictOf(outcome).padEnd(9)} ${time}  ${nameOf(outcome.mutant)}  ${detailOf(outcome)}`.trimEnd();
}

/** Which mutant it is, where, and what is different. */
export function nameOf({ id, file, line, what }: Mutant): string {
  return `${id}  ${file}:${line}  ${what}`;
}

function verdictOf({ explained, caught }: Outcome): string {
  if (caught !== null) return caught.by;
  return explained === null ? 'MISSED' : 'explained';
}

function detailOf({ explained, caught }: Outcome): string {
  if (caught === null) return explained === null ? '' : `=> ${explained}`;
  if (caught.by === 'test') return `=> ${caught.package}/${caught.file ?? ''} ${caught.test}`;
  const { seed, property, virtualMs } = caught;
  return `=> ${property}, seed ${seed}, ${seconds(virtualMs)} virtual`;
}

export function describeSummary(summary: Summary): string {
  const { made, bySimulator, byTests, explained, missed, share, medianMs, worstMs } = summary;
  return [
    `${made} mutants: ${bySimulator} caught by the simulator, ${byTests} by unit tests, ${explained} explained, ${missed} missed`,
    `${Math.floor(100 * share)} % of those that are not explained were caught, median ${seconds(medianMs)}, worst ${seconds(worstMs)}`,
  ].join('\n');
}

function seconds(milliseconds: number): string {
  return `${(milliseconds / 1_000).toFixed(1)} s`;
}
