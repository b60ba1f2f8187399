import { randomInt } from 'node:crypto';

import { temporaryFolder } from '../runner/environment/process/cleanup/temporary-folder.ts';
import { ChaosError } from '../errors.ts';
import { EXIT } from '../runner/run/exit-codes.ts';
import { listenForInterrupts } from '../runner/run/interrupt.ts';
import { judgeHostile } from '../seaworthy/hostile/judge.ts';
import { KIND_NAMES, type KindName } from '../seaworthy/hostile/kinds/index.ts';
import { planHostile } from '../seaworthy/hostile/plan.ts';
import { formatBaseline, formatSummary, formatStep } from '../seaworthy/hostile/report.ts';
import { runHostile } from '../seaworthy/hostile/run-hostile.ts';
import { formatDuration } from '../util/temporal.ts';

const LEAST_MS = 20_000;

export interface HostileFlags {
  /** In milliseconds. */
  readonly timeLimit: number;
  readonly seed?: number;
  /** Names of kinds, separated by commas. */
  readonly only?: string;
  readonly json: boolean;
}

/** Starts a cluster and runs misbehaving clients against it. Returns the exit code. */
export async function hostileCommand(flags: HostileFlags, print: (text: string) => void): Promise<number> {
  const { timeLimit, seed = randomInt(0, 2 ** 32), json } = flags;
  if (timeLimit < LEAST_MS) throw new ChaosError('bad_arguments', '--time-limit: expected at least 20 s');
  const plan = planHostile(timeLimit, seed, readKinds(flags.only));
  const log = json ? () => undefined : print;
  const folder = await temporaryFolder('seaworthy-hostile-');
  const interrupt = listenForInterrupts(log);
  let reasons: readonly string[] = ['the run failed'];
  try {
    log(`Seed ${seed}; misbehaving clients for ${formatDuration(timeLimit)}.`);
    const results = await runHostile({
      plan,
      seed,
      directory: folder.path,
      signal: interrupt.signal,
      onBaseline: (alone) => log(formatBaseline(alone)),
      onStep: (step) => log(formatStep(step)),
    });
    reasons = judgeHostile(results);
    print(json ? JSON.stringify({ ...results, reasons }, null, 2) : formatSummary(results, reasons));
    return reasons.length === 0 ? EXIT.valid : EXIT.invalid;
  } finally {
    interrupt.dispose();
    if (reasons.length === 0) await folder.remove();
    else log(`The logs of the servers are in ${folder.keep()}`);
  }
}

function readKinds(only: string | undefined): readonly KindName[] {
  if (only === undefined) return KIND_NAMES;
  const wanted = only.split(',').map((name) => name.trim());
  const kinds = KIND_NAMES.filter((name) => wanted.includes(name));
  if (kinds.length === wanted.length) return kinds;
  throw new ChaosError('bad_arguments', `--only: expected some of ${KIND_NAMES.join(', ')}; found ${only}`);
}
