import { eachProcess, limit, mixOf, reserve, sleep, stagger, timeLimit, untilOk } from './combinators.ts';
import { perKey } from './per-key.ts';
import { phases } from './phases.ts';

/** Builds generators from generators. */
export const gen: {
  readonly mix: typeof mixOf;
  readonly stagger: typeof stagger;
  readonly phases: typeof phases;
  readonly sleep: typeof sleep;
  readonly reserve: typeof reserve;
  readonly eachProcess: typeof eachProcess;
  readonly perKey: typeof perKey;
  readonly limit: typeof limit;
  readonly timeLimit: typeof timeLimit;
  readonly untilOk: typeof untilOk;
} = { mix: mixOf, stagger, phases, sleep, reserve, eachProcess, perKey, limit, timeLimit, untilOk };
