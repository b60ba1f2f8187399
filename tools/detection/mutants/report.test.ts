import { describe, expect, it } from 'vitest';

import type { Mutant } from './mutant.ts';
import { describeSummary, lineOf, summarize, type Outcome } from './report.ts';

const MUTANT: Mutant = {
  id: 'core/raft/log:bound:0a1b2c3d',
  package: 'core',
  file: 'core/src/raft/log.ts',
  line: 12,
  rule: 'bound',
  place: 'RaftLog.slice',
  what: '<= for <: a < b',
  start: 0,
  end: 1,
  text: '',
};

const MISSED: Outcome = { mutant: MUTANT, explained: null, caught: null, wallMs: 9_000 };
const EXPLAINED: Outcome = { ...MISSED, explained: 'both are the same', wallMs: 0 };
const SIMULATED: Outcome = {
  ...MISSED,
  caught: { by: 'simulator', seed: 4, property: 'log-matching', message: 'n1 and n2', virtualMs: 61_500 },
  wallMs: 1_000,
};
const TESTED: Outcome = {
  ...MISSED,
  caught: {
    by: 'test',
    package: 'core',
    file: 'src/raft/log.test.ts',
    test: 'a log is a log',
    message: 'no',
  },
  wallMs: 3_000,
};

describe('the report', () => {
  it('has a line for each', () => {
    const place = 'core/raft/log:bound:0a1b2c3d  core/src/raft/log.ts:12  <= for <: a < b';
    expect([SIMULATED, TESTED, EXPLAINED, MISSED].map(lineOf)).toEqual([
      `simulator    1.0 s  ${place}  => log-matching, seed 4, 61.5 s virtual`,
      `test         3.0 s  ${place}  => core/src/raft/log.test.ts a log is a log`,
      `explained    0.0 s  ${place}  => both are the same`,
      `MISSED       9.0 s  ${place}`,
    ]);
  });

  it('sums up, without what is explained', () => {
    const summary = summarize([SIMULATED, TESTED, SIMULATED, EXPLAINED, MISSED]);
    expect(summary).toEqual({
      made: 5,
      bySimulator: 2,
      byTests: 1,
      explained: 1,
      missed: 1,
      share: 0.75,
      medianMs: 1_000,
      worstMs: 3_000,
    });
    expect(describeSummary(summary)).toMatch(/^5 mutants: 2 caught by the simulator.*\n75 % of those/);
  });

  it('does without any', () => {
    expect(summarize([EXPLAINED])).toMatchObject({ missed: 0, share: 1, medianMs: 0 });
  });
});
