// Chooses the faults of a run from its goals and its seed. Each goal gets a fault whose effects can meet it, and every other
// kind of fault comes once. If time is short, those of the highest priority are chosen. They run from mild to harsh, and time
// that is left goes to random rounds or, in a run without those, to further passes over all kinds.
import { SeededRandom } from '@seaworthy/core';

import type { Random } from '../../../util/random.ts';
import { sum } from '../../../util/sum.ts';
import type { Application } from '../../history/application.ts';
import { reachesMajority, type Reach } from '../../history/effects.ts';
import { isSequence, type Fault, type Target } from '../interface/fault.ts';
import type { Policy } from '../interface/policy.ts';
import { shuffle } from '../interface/shuffle.ts';
import { fillers, type Rounds } from './fillers.ts';
import { goalsOf, nameOfGoal, type Goal, type KnownLeadership } from './goals.ts';
import { INTERVAL_MS, SHORTEST_MS, slotsOf } from './lengths.ts';
import { mayOverlap } from './occupancy.ts';
import { LEAD_MS, TAIL_MS, type TimetableOptions } from './timetable.ts';
import type { UnscheduledFault } from './windows.ts';

export interface GoalOptions {
  readonly leadership: KnownLeadership;
  /** Set if the test lists its faults. Such a plan has few, so none of them is reserved for the first node. */
  readonly listsFaults?: boolean;
  readonly application?: Application | undefined;
  /** Lists of kinds, each of which comes once before anything else is chosen. */
  readonly named: readonly (readonly Fault[])[];
  readonly policy: Policy;
  readonly rounds?: Rounds | undefined;
}

export type PlannerOptions = TimetableOptions & GoalOptions;

/** How many kinds of fault an open-ended run of a cluster adds beyond its goals. The seed chooses them. */
const FURTHER_KINDS = 2;

/** The faults that can hit the nodes of a goal, the most exact first. */
const REACHES: Readonly<Record<Exclude<Goal['on'], object | 'any node'> | 'one node', readonly Reach[]>> = {
  'the leader': ['leader', 'node', 'minority'],
  'one node': ['node', 'minority'],
  'a majority': ['majority'],
  'all nodes': ['all'],
};

/** As many faults as the duration has time for, in their order. */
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

/** What serves the goals, and of the other kinds a few or all. */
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

/** The first faults that fit into the time. If the kinds that the test names do not fit one by one, they overlap as far as it allows. */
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
      (policy.depth === 'thorough' || goal.isThorough !== true) &&
      (policy.hasRepetitions || goal.isRepetition !== true),
  );
  const ofGoals = goals.flatMap((goal) => chooseForGoal(goal, faults, random));
  const others = shuffle(
    faults.filter((fault) => !ofGoals.some((entry) => entry.fault === fault)),
    random,
  );
  // A kind that finds no time may still join another one, unless it overlaps with none.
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
    // Sequences have little in common, so none stands for another.
    const kinds = effect === 'interrupts-recovery' ? able : shuffle(single, random).slice(0, 1);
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

/** The first faults that fit into the time. Of two that differ only in their length, the longer one stays. */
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
 * Starts with the lowest-priority fault, since replicas may not have caught up by then, and no failover can be expected. The
 * early faults follow it.
 */
export function fromMildToHarsh(
  unscheduled: readonly UnscheduledFault[],
  random: Random,
): UnscheduledFault[] {
  const stages = [
    (fault: Fault) => fault.isSlow !== true,
    // A goal may name a node that a change of members removes.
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
