// `simulate()` runs a user's state machine on replicas in a `MachineWorld`. Each seed determines a plan of faults,
// under which the user's clients run. The plan of the first failing seed is shrunk before it is reported.
import type { AnyStateMachine } from '@seaworthy/replica';

import type { Violation } from '../engine/plan.ts';
import { shrinkPlan, type ShrinkSearch } from '../engine/shrink.ts';
import { leaveOut } from '../../util/leave-out.ts';
import { describeFailure } from './describe-failure.ts';
import { checkOptions, type Settings } from './options.ts';
import { chooseMachinePlan, readMachinePlan, type MachinePlan } from './plan.ts';
import { runPlan, type MachineRun } from './run-plan.ts';
import { SimulationError } from './simulation-error.ts';
import { addRun, NOTHING } from './summary.ts';
import type { SimulationOptions, SimulationSummary } from './types.ts';

/** The number of seeds if neither `seeds` nor `timeLimitMs` is set. Six seeds include each kind of event twice. */
const DEFAULT_SEEDS = 6;
/**
 * The budget for shrinking, in scheduler steps, which is the same on every computer. Shrinking may continue beyond it
 * until it has used a quarter of `timeLimitMs`.
 */
const SHRINK_STEPS = 10_000;
/** The cost of setting up a run, expressed in steps. */
const STEPS_PER_RUN = 300;

/**
 * Runs a state machine and its clients on a simulated cluster, under faults of network, disks, clocks and members.
 * Resolves with what was exercised. It also works with fake timers, in concurrent tests and in worker threads. Without
 * `timeLimitMs`, it does the same amount of work on every computer.
 *
 * Any three consecutive seeds include a quiet time, a restore and a recovery. The whole state is copied several times
 * for each command, so keep it small. An endless loop that never calls the simulation cannot be interrupted, unless it
 * is at the very start of the workload.
 *
 * @throws {SimulationError} for the first seed that fails, with its run shrunk.
 * @throws {ChaosError} `bad_arguments` for options that make no sense.
 */
export async function simulate<Machine extends AnyStateMachine, Shared = undefined>(
  options: SimulationOptions<Machine, Shared>,
): Promise<SimulationSummary> {
  const settings = checkOptions(options);
  const endMs = realMs() + (settings.timeLimitMs ?? Infinity);
  let summary = NOTHING;
  let last: MachineRun | null = null;
  for (const plan of plansOf(settings)) {
    last = await runPlan(plan, settings);
    if (last.violation !== null) {
      const shortest = await shrinkRun(last, settings);
      throw errorOf(shortest, shortest.violation ?? last.violation, settings);
    }
    summary = addRun(summary, last);
    if (realMs() >= endMs) break;
  }
  const run = last as MachineRun;
  const message = whyNoPass(summary, run);
  if (message === null) return summary;
  throw errorOf(run, { property: 'nothing-exercised', message, atMs: run.virtualMs }, settings);
}

function* plansOf(settings: Settings): Iterable<MachinePlan> {
  const { plan, timeLimitMs, seeds = timeLimitMs === undefined ? DEFAULT_SEEDS : Infinity } = settings;
  if (plan !== undefined) yield readMachinePlan(plan);
  else if (typeof seeds !== 'number') for (const seed of seeds) yield chooseMachinePlan(seed, settings);
  else for (let seed = 1; seed <= seeds; seed++) yield chooseMachinePlan(seed, settings);
}

function whyNoPass({ commands, undecided, seeds }: SimulationSummary, { seen }: MachineRun): string | null {
  if (commands === 0)
    return `No command was applied, so nothing was tested. ${seen.lastError === null ? 'The workload must propose commands, as in await replica().propose(command).' : `The workload's last error was: ${seen.lastError}`}`;
  if (undecided === seeds)
    return "The model's checker could not decide any history within its budget. Add partition() to the model, or equal() and hash(). You can also use fewer clients or a shorter durationMs.";
  return null;
}

async function shrinkRun(failure: MachineRun, { trace: _, ...settings }: Settings): Promise<MachineRun> {
  // Shrinking would reveal nothing more about a run that hangs, or about a workload that has real effects.
  if (settings.plan !== undefined || failure.hasStalled || failure.violation?.property === 'workload')
    return failure;
  const endMs = realMs() + (settings.timeLimitMs ?? 0) / 4;
  let steps = 0;
  const runs = new WeakMap([[failure.plan, failure]]);
  const tryPlan = async (plan: MachinePlan): Promise<MachineRun | null> => {
    if (steps >= SHRINK_STEPS && realMs() >= endMs) return null;
    const run = await runPlan(plan, settings);
    steps += STEPS_PER_RUN + run.steps;
    runs.set(plan, run);
    return run;
  };
  const simplify = async (search: ShrinkSearch<MachinePlan>): Promise<void> => {
    await leaveOut(
      search.plan.events,
      (events) => search.stillFails({ events }),
      () => false,
    );
    await search.stillFails({ answerLoss: 0 });
    // With fewer clients, the same work takes longer than the shortened run lasts, so extend the run again.
    const durationMs = Math.min(
      failure.plan.durationMs,
      search.plan.clients * search.plan.durationMs + 1_000,
    );
    for (let clients = 1; clients < search.plan.clients; clients++)
      await search.stillFails({ clients, durationMs });
    for (let rounds = 1; rounds < (runs.get(search.plan)?.seen.rounds ?? 0); rounds *= 2)
      if (await search.stillFails({ rounds })) return;
  };
  return runs.get((await shrinkPlan(failure, tryPlan, { simplify })).plan) ?? failure;
}

function errorOf(run: MachineRun, violation: Violation, settings: Settings): SimulationError {
  const { plan, cause } = run;
  const message = describeFailure(run, violation, settings.plan !== undefined);
  return new SimulationError(message, {
    property: violation.property,
    seed: plan.seed,
    plan: JSON.stringify(plan),
    cause,
  });
}

/** Uses `process.uptime`, the only clock that fake timers do not replace. */
function realMs(): number {
  return process.uptime() * 1_000;
}
