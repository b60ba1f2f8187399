// A run has time for only a few dozen faults, and a purely random choice would often miss the important ones, such as
// a kill of the leader. This folder decides which faults a run gets, in which order and for how long. The result is
// a plan, which `../playing` carries out. The steps of an upgrade are not in the plan: `../../run/upgrade` takes them
// between the faults.
//
// A kind is a type of fault, such as `kill` or `pause`. A goal is a situation that a run should test, such as "the
// leader is stopped". It names an effect and the nodes that must suffer it, and any kind with that effect can meet it.
// A random round is a fault that lasts about ten seconds and combines other faults at random. A window is a group of
// faults that are active together. A filler is a fault, usually a random round, that uses up the time left after the
// goals. A paced plan gives each fault the least time that it needs, whereas a spread plan divides a given duration
// among its faults. The policy, shown below, selects the kind of plan.
//
// Three invariants hold. The same seed and options give the same plan, so the order of the random draws matters. A plan
// is plain JSON, so it can be stored, replayed and shrunk. Two faults overlap only if they occupy different resources,
// such as the processes and the network.
//
// `../make-nemesis.ts` calls the steps. Read them in this order:
//
// 1. `select-faults.ts` turns the test's `faults` and `except` into a list of kinds. `services-of.ts` decides whether
//    the system is a cluster or an application, and infers which service depends on which.
// 2. `fit-plan.ts` leaves out, with a reason, each kind that is unsupported, needs more nodes or does not fit the time
//    limit. `preflight.ts` finds unsupported kinds before the nodes start, and `named-faults.ts` refuses the run if
//    the test names a kind that is left out.
// 3. `goals.ts` and `application-goals.ts` list the goals by priority.
// 4. `schedule.ts` drives steps 5 to 8 and sets the duration of the run.
// 5. This file picks a fault for each goal, keeps the most important ones if time is short, and sorts them from mild
//    to harsh. `paced-order.ts` orders a default run without a time limit, which repeats the sequences that find the
//    most bugs. `thorough-plan.ts` orders a thorough run.
// 6. `rounds-of-run.ts` decides whether the run has random rounds, and `fillers.ts` supplies the fillers.
// 7. `windows.ts` groups faults into windows, and `occupancy.ts` says which faults may overlap.
// 8. `lengths.ts` sets the lengths of faults and gaps. `timetable.ts` assigns the start times and calls each fault's
//    `plan()`. `turns.ts` rotates the targets, so that one kind does not always hit the same node.
//
// Two files are used after planning. `unmet-goals.ts` compares the history with the goals, for retries and for the
// summary's line `Untested`. `keep-faults.ts` closes the gaps in a plan from which shrinking has removed faults.
//
// The table shows the policy of a user's test that names no faults and sets no `interval`. A thorough run is a longer
// search for rare bugs. `../interface/policy.ts` explains each field.
//
// | field                 | default run | thorough run | run with a time limit |
// | --------------------- | ----------- | ------------ | --------------------- |
// | depth                 | default     | thorough     | default               |
// | schedule              | paced       | thorough     | spread                |
// | gaps                  | short       | short        | usual                 |
// | choosesDuration       | true        | true         | false                 |
// | extendsTime           | true        | true         | false                 |
// | awaitsRecovery        | true        | true         | false                 |
// | endsAtLimit           | false       | false (1)    | false                 |
// | hasEveryGoal          | true        | true         | true (2)              |
// | hasEveryKind          | false       | false        | false                 |
// | isBrief               | false       | false        | false                 |
// | hasRepetitions        | true        | true         | true                  |
// | hasRandomRounds       | true (3)    | true         | true                  |
// | requiredHarshFaults   | none        | none         | none                  |
// | stopsAtFirstViolation | false       | false        | false                 |
// | adaptsToSystem        | true        | true         | true                  |
// | keepsMajority (4)     | undefined   | undefined    | undefined             |
//
// (1) True if the thorough run has a time limit.
// (2) The field has no effect here, because the time limit decides how many goals fit.
// (3) Rounds are allowed, but none is played, because a paced plan ends after its goals.
// (4) Set if the test waives `durability`.
import { SeededRandom } from '@seaworthy/core/internal';

import type { Random } from '../../../util/random.ts';
import { sum } from '../../../util/sum.ts';
import type { Application } from '../../history/application.ts';
import { reachesMajority, type Reach } from '../../history/effects.ts';
import { isSequence, type Fault, type Target } from '../interface/fault.ts';
import type { Policy } from '../interface/policy.ts';
import { shuffle } from '../interface/shuffle.ts';
import { fillers, type Rounds } from './fillers.ts';
import { goalsOf, nameOfGoal, needsThoroughRun, type Goal, type KnownLeadership } from './goals.ts';
import { INTERVAL_MS, SHORTEST_MS, slotsOf } from './lengths.ts';
import { mayOverlap } from './occupancy.ts';
import { LEAD_MS, TAIL_MS, type TimetableOptions } from './timetable.ts';
import type { UnscheduledFault } from './windows.ts';

export interface GoalOptions {
  readonly leadership: KnownLeadership;
  /** Set if the test lists its faults. Such a plan has few faults, so no fault is reserved for the first node. */
  readonly listsFaults?: boolean;
  readonly application?: Application | undefined;
  /** The kinds that the test asks for, as lists in order of priority. Each kind is chosen once before anything else. */
  readonly named: readonly (readonly Fault[])[];
  readonly policy: Policy;
  readonly rounds?: Rounds | undefined;
}

export type PlannerOptions = TimetableOptions & GoalOptions;

/** How many kinds of fault an open-ended run of a cluster adds beyond its goals. The seed chooses them. */
const FURTHER_KINDS = 2;

/** For each target of a goal, the values of `reach` that can hit it, with the best match first. */
const REACHES: Readonly<Record<Exclude<Goal['on'], object | 'any node'> | 'one node', readonly Reach[]>> = {
  'the leader': ['leader', 'node', 'minority'],
  'one node': ['node', 'minority'],
  'a majority': ['majority'],
  'all nodes': ['all'],
};

/** Chooses as many faults as fit into the duration, and returns them in the order in which they will run. */
export function chooseForDuration(
  faults: readonly Fault[],
  options: PlannerOptions,
  random: Random,
): UnscheduledFault[] {
  const { durationMs, stretch = 1 } = options;
  const usualCost = (entry: UnscheduledFault): number =>
    INTERVAL_MS.usual * stretch * slotsOf(entry) + (entry.extraMs ?? 0);
  let leftMs = durationMs - LEAD_MS - TAIL_MS;
  if (leftMs < INTERVAL_MS.alone * stretch) return [];
  const unscheduled: UnscheduledFault[] = [];
  let round = firstRound(rankByPriority(faults, options, random), leftMs, options);
  while (round.length > 0) {
    unscheduled.push(...fromMildToHarsh(round, random));
    leftMs -= sum(round.map(usualCost));
    if (options.rounds !== undefined) break;
    round = choose(shuffle(faults, random).map(asUnscheduled), leftMs, usualCost);
  }
  for (const filler of options.rounds === undefined ? [] : fillers(faults, options, random)) {
    leftMs -= usualCost(filler);
    if (leftMs < 0) break;
    unscheduled.push(filler);
  }
  return unscheduled;
}

export function timeForGoals(faults: readonly Fault[], options: PlannerOptions): number {
  const needed = chooseForOpenRun(
    faults,
    options,
    options.policy.hasEveryKind,
    new SeededRandom(options.seed),
  );
  return 1000 * Math.ceil((LEAD_MS + sum(needed.map((entry) => costOf(entry, options))) + TAIL_MS) / 1000);
}

/** Chooses the faults that serve the goals, and a few of the other kinds, or all of them if `everyKind` is set. */
export function chooseForOpenRun(
  faults: readonly Fault[],
  options: PlannerOptions,
  everyKind: boolean,
  random: Random,
): UnscheduledFault[] {
  const unscheduled = rankByPriority(faults, options, random);
  const last = unscheduled.findLastIndex(({ goal }) => goal !== undefined);
  const further = options.application === undefined ? FURTHER_KINDS : 0;
  const needed = everyKind ? unscheduled : unscheduled.slice(0, last + 1 + further);
  return choose(needed, Infinity, (entry) => costOf(entry, options));
}

/**
 * Chooses the faults of the highest priority that fit into the time. If the kinds that the test names do not fit one
 * after another, they overlap as far as the option `overlap` allows.
 */
function firstRound(
  unscheduled: readonly UnscheduledFault[],
  withinMs: number,
  options: PlannerOptions,
): UnscheduledFault[] {
  const {
    overlap = 1,
    named: [kinds = []],
  } = options;
  const fitting = (some: readonly UnscheduledFault[]): UnscheduledFault[] =>
    choose(some, Math.max(withinMs, intervalOf(options)), (entry) => costOf(entry, options));
  const named = kinds.flatMap((kind) => unscheduled.find(({ fault }) => fault === kind) ?? []);
  if (overlap === 1 || fitting(named).length === named.length) return fitting(unscheduled);
  // A kind with few possible partners is placed first, while there is still a choice.
  const partners = ({ fault }: UnscheduledFault): number =>
    named.filter((other) => mayOverlap(fault, other.fault)).length;
  named.sort((a, b) => partners(a) - partners(b));
  const alone = fitting(named);
  const round = alone.map((entry) => ({ ...entry, joined: [] as Fault[] }));
  for (const { fault } of named.filter((entry) => !alone.includes(entry)))
    round
      .map((entry) => ({ together: [entry.fault, ...entry.joined], joined: entry.joined }))
      .find(
        ({ together }) => together.length < overlap && together.every((other) => mayOverlap(fault, other)),
      )
      ?.joined.push(fault);
  return round;
}

function intervalOf({ stretch = 1, overlap = 1, named, policy }: PlannerOptions): number {
  if (overlap > 1 && named.flat().length === 0) return stretch * INTERVAL_MS.usual;
  return stretch * (policy.extendsTime ? INTERVAL_MS.openEnded : INTERVAL_MS.tightest);
}

function costOf({ extraMs = 0 }: UnscheduledFault, options: PlannerOptions): number {
  return intervalOf(options) + extraMs;
}

function asUnscheduled(fault: Fault): UnscheduledFault {
  return { fault, extraMs: fault.extraMs ?? 0 };
}

function rankByPriority(
  faults: readonly Fault[],
  options: PlannerOptions,
  random: Random,
): UnscheduledFault[] {
  const { nodes, leadership, application, seed, listsFaults = false, policy } = options;
  const goals = goalsOf(nodes, leadership, application, {
    order: (some) => shuffle(some, new SeededRandom(seed)),
    isolatesFirst: !listsFaults,
  }).filter(
    (goal) =>
      (policy.depth === 'thorough' || !needsThoroughRun(goal, policy.isBrief)) &&
      (policy.hasRepetitions || goal.isRepetition !== true),
  );
  // A sequence with a goal of its own stays out of the first pass, where it would delay the faults on all nodes.
  const hasOwnGoal = (fault: Fault): boolean =>
    isSequence(fault) &&
    goals.some(({ effect, hasOwnSequence }) => hasOwnSequence === true && fault.effects?.includes(effect));
  const common = faults.filter((fault) => !hasOwnGoal(fault));
  const ofGoals = goals.flatMap((goal) => chooseForGoal(goal, goal.hasOwnSequence ? faults : common, random));
  const others = shuffle(
    faults.filter((fault) => !ofGoals.some((entry) => entry.fault === fault)),
    random,
  );
  // A kind for which no time is left may still overlap another fault, so the kinds that cannot overlap go first.
  const mayJoin = (fault: Fault): number => Number(faults.some((other) => mayOverlap(fault, other)));
  const all = [...ofGoals, ...others.sort((a, b) => mayJoin(a) - mayJoin(b)).map(asUnscheduled)];
  const firsts = all.filter((entry) => all.find(({ fault }) => fault === entry.fault) === entry);
  const named = options.named.flatMap((kinds) => firsts.filter(({ fault }) => kinds.includes(fault)));
  return [...new Set([...named, ...all])];
}

function chooseForGoal(goal: Goal, faults: readonly Fault[], random: Random): UnscheduledFault[] {
  const { on, effect, isEarly = false, isFirst = false, leastMs = SHORTEST_MS, presets = [undefined] } = goal;
  const { stage, isInMidWork, isSlowedDown } = goal;
  const extraMs = leastMs - SHORTEST_MS;
  const able = faults.filter(({ effects = [] }) => effects.includes(effect));
  const single = able.filter((fault) => !isSequence(fault));
  if (on === 'any node') {
    // Sequences have little in common, so one cannot replace another, and the goal gets all of them.
    const isOfSequences = effect === 'interrupts-recovery' || goal.hasOwnSequence === true;
    const kinds = isOfSequences ? able : shuffle(single, random).slice(0, 1);
    return kinds.map((fault) => ({
      ...asUnscheduled(fault),
      isFirst,
      stage,
      isSlowedDown,
      goal: nameOfGoal(goal),
    }));
  }
  const [fault] = REACHES[typeof on === 'string' ? on : 'one node'].flatMap((wanted) =>
    single.filter(({ reach = 'node' }) => reach === wanted),
  );
  if (fault === undefined) return [];
  const target: Target =
    typeof on === 'string' ? { prefer: 'leader', draw: 0 } : { prefer: 'anybody', draw: 0, ...on };
  return presets.map((preset) => ({
    fault,
    preset,
    target,
    extraMs,
    isEarly,
    isFirst,
    stage,
    isInMidWork,
    goal: nameOfGoal(goal),
  }));
}

/**
 * Takes faults in order, and skips each fault that no longer fits into the time. Of two that differ only in length, it
 * keeps the longer.
 */
function choose(
  unscheduled: readonly UnscheduledFault[],
  withinMs: number,
  cost: (entry: UnscheduledFault) => number,
): UnscheduledFault[] {
  let chosen = new Map<string, UnscheduledFault>();
  for (const entry of unscheduled) {
    const key = JSON.stringify([entry.fault.name, entry.target, entry.preset, entry.isSlowedDown]);
    const same = chosen.get(key);
    if (same !== undefined && cost(same) >= cost(entry)) continue;
    const more = new Map(chosen).set(key, entry);
    if (sum([...more.values()].map(cost)) <= withinMs) chosen = more;
  }
  return [...chosen.values()];
}

/**
 * Sorts faults from mild to harsh. The mild fault of the lowest priority goes first, because the replicas may not have
 * caught up by then, so no failover can be expected. The faults with `isEarly` follow it.
 */
export function fromMildToHarsh(
  unscheduled: readonly UnscheduledFault[],
  random: Random,
): UnscheduledFault[] {
  const stages = [
    (fault: Fault) => fault.isSlow !== true,
    // Slow faults come after the quick ones, because a change of members may remove a node that a goal names.
    (fault: Fault) => !isSequence(fault) && !reachesMajority(fault),
    (fault: Fault) => !reachesMajority(fault),
    isSequence,
    (fault: Fault) => fault.reach === 'majority',
    () => true,
  ];
  // Kills come before power losses, so that they show whether the system recovers from an outage by itself.
  const losesPower = (fault: Fault): boolean =>
    reachesMajority(fault) && fault.effects?.includes('loses-unsynced-data') === true;
  const stageOf = ({ fault }: UnscheduledFault): number =>
    stages.findIndex((has) => has(fault)) + (losesPower(fault) ? stages.length : 0);
  const mild = unscheduled.filter((entry) => stageOf(entry) === 0);
  const early = mild.filter(({ isEarly }) => isEarly);
  const others = mild.filter((entry) => !early.includes(entry));
  const sparesTheirNodes = ({ target }: UnscheduledFault): boolean =>
    early.every((entry) => entry.target?.node !== target?.node);
  const first = others.findLast(sparesTheirNodes) ?? others.at(-1);
  return [...new Set([...(first ? [first] : []), ...early, ...shuffle(unscheduled, random)])].sort(
    (a, b) => stageOf(a) - stageOf(b),
  );
}
