import { messageOf } from '../../../packages/chaos/src/errors.ts';
import { readFaultPlan } from '../../../packages/chaos/src/runner/run/storing/read-fault-plan.ts';
import type { Shrunk } from './subject.ts';

const AIM = { seconds: 300, faults: 3 };

/** Judges the shrinking by the output that a user sees. */
export async function judgeShrinking(shrink: () => Promise<string>): Promise<Shrunk> {
  const begin = performance.now();
  const text = await shrink().catch(messageOf);
  const seconds = Math.round((performance.now() - begin) / 1000);
  const [, summary] = /^(Shrunk in .*)\.$/m.exec(text) ?? [];
  const [rate, failures, runs] = /fails in (\d+) of (\d+) .*/.exec(text) ?? [];
  const [, file] = /^Plan: +(.*)$/m.exec(text) ?? [];
  if (rate === undefined || file === undefined)
    return { meetsAim: false, description: `After ${seconds} s: ${text.trimEnd().split('\n').at(-1)}` };
  const { faults } = await readFaultPlan(file);
  const meetsAim =
    seconds <= AIM.seconds && faults.length <= AIM.faults && 2 * Number(failures) >= Number(runs);
  return {
    meetsAim,
    description: `${summary}; ${rate}; after ${seconds} s${meetsAim ? '' : '; aim missed'}`,
  };
}
