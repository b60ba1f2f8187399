import { count } from '../engine/describe.ts';
import type { MachineRun } from './run-plan.ts';
import type { SimulationSummary } from './types.ts';

export const NOTHING: SimulationSummary = {
  seeds: 0,
  commands: 0,
  reads: 0,
  unknownOutcomes: 0,
  faults: 0,
  elections: 0,
  restarts: 0,
  restores: 0,
  quietTimes: 0,
  rebuilds: 0,
  undecided: 0,
  text: '',
};

/** Returns the summary with the figures of one more run added. */
export function addRun(before: SimulationSummary, run: MachineRun): SimulationSummary {
  const sum = {
    seeds: before.seeds + 1,
    commands: before.commands + run.commands,
    reads: before.reads + run.seen.reads,
    unknownOutcomes: before.unknownOutcomes + run.seen.unknownOutcomes,
    faults: before.faults + run.plan.faults.length,
    elections: before.elections + run.exercised.elections,
    restarts: before.restarts + run.exercised.recoveries,
    restores: before.restores + run.restores,
    quietTimes: before.quietTimes + run.quietTimes,
    rebuilds: before.rebuilds + run.rebuilds,
    undecided: before.undecided + (run.verdict === 'unknown' ? 1 : 0),
  };
  const parts = [
    count(sum.commands, 'command'),
    count(sum.reads, 'read'),
    count(sum.unknownOutcomes, 'unknown outcome'),
    count(sum.faults, 'fault'),
    count(sum.elections, 'election'),
    count(sum.restarts, 'restart'),
    count(sum.restores, 'restored snapshot'),
    count(sum.quietTimes, 'quiet time'),
    count(sum.rebuilds, 'restored or recovered cluster'),
  ];
  const undecided =
    sum.undecided === 0 ? '' : ` The model's checker could not decide ${count(sum.undecided, 'run')}.`;
  return { ...sum, text: `Nothing found in ${count(sum.seeds, 'seed')}: ${parts.join(', ')}.${undecided}` };
}
