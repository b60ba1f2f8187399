import { isDeepStrictEqual } from 'node:util';

import { SeededRandom } from '@seaworthy/core/testing';

import type { ClockSetting } from '../environment/environment.ts';
import { ChaosError } from '../errors.ts';
import { describeUnknown, warn, warnOfUnknownOptions } from '../util/unknown-names.ts';
import type { OneWay } from './grudge.ts';

export const FAULT_KINDS = [
  'partition-halves',
  'partition-one',
  'partition-leader',
  'partition-majorities-ring',
  'partition-one-way',
  'kill',
  'pause',
  'clock-jump',
  'clock-drift',
  'member-add',
  'member-remove',
  'member-replace',
  'member-empty',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

/** Names for many kinds at once. */
export const FAULT_GROUPS: Readonly<Record<'membership', readonly FaultKind[]>> = {
  membership: FAULT_KINDS.filter((kind) => kind.startsWith('member-')),
};

/** The names of all kinds and groups. */
export const FAULT_NAMES: readonly string[] = [...FAULT_KINDS, ...Object.keys(FAULT_GROUPS)];

/** The target of a fault, resolved at injection time. `draw`, in [0, 1), picks among the eligible nodes. */
export interface Target {
  readonly prefer: 'leader' | 'follower' | 'anybody';
  readonly draw: number;
}

export type FaultAction =
  | { readonly kind: 'partition-halves' | 'partition-majorities-ring'; readonly order: readonly string[] }
  | { readonly kind: 'partition-one' | 'partition-leader' | 'kill' | 'pause'; readonly target: Target }
  | { readonly kind: 'member-remove' | 'member-replace' | 'member-empty'; readonly target: Target }
  /** `draw`, in [0, 1), picks the members through which the node joins. */
  | { readonly kind: 'member-add'; readonly draw: number; readonly stays: boolean }
  | { readonly kind: 'partition-one-way'; readonly target: Target; readonly way: OneWay }
  | { readonly kind: 'clock-jump' | 'clock-drift'; readonly target: Target; readonly setting: ClockSetting };

/** A fault that is going to be injected; times are milliseconds since the start. */
export interface PlannedFault {
  readonly id: string;
  readonly startMs: number;
  readonly stopMs: number;
  readonly action: FaultAction;
}

export interface PlanOptions {
  readonly seed: number;
  readonly nodes: readonly string[];
  /** All faults end a little before this time. */
  readonly durationMs: number;
  /**
   * The required kinds: a run in which one of them never takes effect is inconclusive. Default: every kind
   * that fits the time, the cluster, the environment and the system.
   */
  readonly kinds?: readonly FaultKind[];
  /** The election timeout of the system under test; clock skews exceed it. Default 500. */
  readonly electionTimeoutMs?: number;
}

/** Quiet at the beginning, so that there is something to disturb, and at the end, so that recovery is seen. */
const LEAD_MS = 1500;
const TAIL_MS = 2500;
/** A fault and the gap after it. */
const PITCH_MS = { usual: 5500, tightest: 4500 };
const LEAST_GAP_MS = 1000;
/** A change of members starts processes and copies data: it counts as more than one fault, and gets more of the gaps. */
const MEMBER_WEIGHT = { slots: 1.5, gap: 4 };

/** The faults of a full schedule, by priority: a short schedule has only the first of these. */
const CORE: readonly Draft[] = [
  { kind: 'partition-leader' },
  { kind: 'clock-jump', clocks: 'wall-and-monotonic' },
  { kind: 'kill' },
  { kind: 'pause' },
  { kind: 'partition-majorities-ring' },
  { kind: 'clock-jump', clocks: 'wall' },
  { kind: 'partition-one-way' },
  { kind: 'partition-halves' },
  { kind: 'member-empty' },
  { kind: 'member-remove' },
  { kind: 'member-replace' },
  { kind: 'member-add' },
];

interface Draft {
  readonly kind: FaultKind;
  readonly clocks?: ClockSetting['clocks'];
}

/** What `planFaults` was asked for, beyond the faults that it planned. */
export interface PlanRequest {
  /** The kinds that were asked for and did not fit, each with the reason. */
  readonly unplanned: ReadonlyMap<FaultKind, string>;
  /**
   * Set if no kinds were requested: plans again for an environment that supports only some faults. `fit`
   * returns the supported form of an action, if any.
   */
  readonly replan?: (fit: (action: FaultAction) => FaultAction | undefined) => readonly PlannedFault[];
}

/** By plan, and by each of its actions, so that a plan that was copied or joined with another one still demands what did not fit. */
const requests = new WeakMap<object, PlanRequest>();

/**
 * Which faults to inject when; the same options give the same plan. Faults do not overlap. Throws `bad_arguments` for an unknown kind,
 * and warns of one that does not fit.
 */
export function planFaults(options: PlanOptions): PlannedFault[] {
  warnOfUnknownOptions('planFaults', options, {
    ...{ seed: true, nodes: true, durationMs: true },
    ...{ kinds: true, electionTimeoutMs: true },
  });
  if (!Number.isFinite(options.durationMs))
    throw new ChaosError('bad_arguments', `durationMs: expected a number, found ${options.durationMs}`);
  if (options.kinds === undefined) return planAmong(FAULT_KINDS, options);
  const kinds = readKinds([options.kinds].flat());
  const plan = schedule(kinds, options);
  const unplanned = new Map<FaultKind, string>();
  const late = withoutTime(kinds, options);
  for (const kind of kinds) {
    if (options.nodes.length < leastNodes(kind))
      unplanned.set(kind, `it needs at least ${leastNodes(kind)} nodes`);
    else if (late.kinds.includes(kind))
      unplanned.set(kind, `the time limit is too short; use ${Math.ceil(late.neededMs / 1000)} s`);
  }
  for (const [kind, reason] of unplanned) warn(`${kind} cannot be planned: ${reason}`);
  for (const key of [plan, ...plan.map(({ action }) => action)]) requests.set(key, { unplanned });
  return plan;
}

/** A plan of those `kinds` that fit; a kind that does not fit is not required. */
export function planAmong(kinds: readonly FaultKind[], options: PlanOptions): PlannedFault[] {
  const plan = schedule(kinds, options);
  const replan: PlanRequest['replan'] = (fit) => {
    // A plan that was edited is the test's own.
    if (!isDeepStrictEqual(plan, schedule(kinds, options))) return plan;
    for (let left = kinds; ;) {
      const faults = schedule(left, options);
      const unfit = faults.find(({ action }) => fit(action) === undefined);
      if (unfit === undefined)
        return faults.map((fault) => ({ ...fault, action: fit(fault.action) ?? fault.action }));
      left = left.filter((kind) => kind !== unfit.action.kind);
    }
  };
  requests.set(plan, { unplanned: new Map(), replan });
  return plan;
}

export function requestOf(plan: readonly PlannedFault[]): PlanRequest {
  const unplanned = plan.flatMap(({ action }) => [...(requests.get(action)?.unplanned ?? [])]);
  return requests.get(plan) ?? { unplanned: new Map(unplanned) };
}

/** The kinds that names of kinds and of groups stand for. Throws `bad_arguments` for an unknown name. */
export function readKinds(names: readonly string[]): FaultKind[] {
  const unknown = names.filter((name) => !FAULT_NAMES.includes(name));
  if (unknown.length > 0) {
    const lines = unknown.map((name) => describeUnknown('kind of fault', String(name), FAULT_NAMES));
    throw new ChaosError('bad_arguments', lines.join('; '));
  }
  const wanted = names.flatMap(expandGroup);
  return FAULT_KINDS.filter((kind) => wanted.includes(kind));
}

/** The kinds of a group; any other name stands for itself. */
export function expandGroup(name: string): readonly string[] {
  return Object.entries(FAULT_GROUPS).find(([group]) => group === name)?.[1] ?? [name];
}

function schedule(among: readonly FaultKind[], options: PlanOptions): PlannedFault[] {
  const { seed, nodes, durationMs, electionTimeoutMs = 500 } = options;
  const random = new SeededRandom(seed);
  const kinds = among.filter((kind) => nodes.length >= leastNodes(kind));
  const usableMs = durationMs - LEAD_MS - TAIL_MS;
  const drafts = shuffle(choose(kinds, slots(usableMs), random), random);
  const windows = drafts.map((draft) => ({
    draft,
    faultMs: 3000 + 1200 * random.fraction(),
    gapMs: 2000 + 800 * random.fraction(),
    weight: changesMembers(draft) ? MEMBER_WEIGHT.gap : 1,
  }));
  // Spare time stretches faults and gaps alike, by a factor of at most 1.5.
  const scale = Math.min(usableMs / sum(windows.map(({ faultMs, gapMs }) => faultMs + gapMs)), 1.5);
  const spareMs = (gapMs: number): number => Math.max(1, gapMs * scale - LEAST_GAP_MS);
  const share =
    sum(windows.map(({ gapMs }) => spareMs(gapMs))) /
    sum(windows.map(({ gapMs, weight }) => spareMs(gapMs) * weight));
  let atMs = LEAD_MS;
  return windows.map(({ draft, faultMs, gapMs, weight }, index) => {
    const startMs = Math.round(atMs);
    const stopMs = Math.round(atMs + faultMs * scale);
    atMs += faultMs * scale + LEAST_GAP_MS + spareMs(gapMs) * weight * share;
    return { id: `f${index + 1}`, startMs, stopMs, action: decide(draft, nodes, electionTimeoutMs, random) };
  });
}

/** The `kinds` that do not fit into the duration, and the duration in which they would. */
export function withoutTime(
  kinds: readonly FaultKind[],
  options: PlanOptions,
): { readonly kinds: readonly FaultKind[]; readonly neededMs: number } {
  const missingIn = (durationMs: number): readonly FaultKind[] => {
    const planned = new Set(schedule(kinds, { ...options, durationMs }).map(({ action }) => action.kind));
    return kinds.filter((kind) => !planned.has(kind) && options.nodes.length >= leastNodes(kind));
  };
  const missing = missingIn(options.durationMs);
  let neededMs = options.durationMs;
  while (missingIn(neededMs).length > 0) neededMs += 1_000;
  return { kinds: missing, neededMs };
}

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);
const changesMembers = ({ kind }: Draft): boolean => FAULT_GROUPS.membership.includes(kind);

function leastNodes(kind: FaultKind): number {
  switch (kind) {
    case 'partition-halves':
    case 'partition-one':
    case 'partition-leader':
    case 'partition-one-way':
      return 2;
    case 'partition-majorities-ring':
    case 'member-remove':
    case 'member-replace':
    case 'member-empty':
      return 3;
    case 'kill':
    case 'pause':
    case 'clock-jump':
    case 'clock-drift':
    case 'member-add':
      return 1;
  }
}

function slots(usableMs: number): number {
  if (usableMs < 3000) return 0;
  const usual = Math.max(1, Math.floor(usableMs / PITCH_MS.usual));
  const squeezed = Math.floor(usableMs / PITCH_MS.tightest);
  return Math.max(usual, Math.min(squeezed, CORE.length));
}

function choose(kinds: readonly FaultKind[], count: number, random: SeededRandom): Draft[] {
  if (kinds.length === 0) return [];
  const core = CORE.filter(({ kind }) => kinds.includes(kind));
  const others = shuffle(
    kinds.filter((kind) => !CORE.some((draft) => draft.kind === kind)),
    random,
  );
  const all = [...core, ...others.map((kind) => ({ kind }))];
  // A kind is repeated only if that displaces no other kind that would have fitted.
  const distinct = all.filter(({ kind }, at) => all.findIndex((draft) => draft.kind === kind) === at);
  const drafts: Draft[] = count === distinct.length ? distinct : all.slice(0, count);
  let bag: FaultKind[] = [];
  while (sum(drafts.map((draft) => (changesMembers(draft) ? MEMBER_WEIGHT.slots : 1))) < count) {
    if (bag.length === 0) bag = shuffle(kinds, random);
    drafts.push({ kind: bag.shift() as FaultKind });
  }
  return drafts;
}

function decide(
  draft: Draft,
  nodes: readonly string[],
  electionMs: number,
  random: SeededRandom,
): FaultAction {
  const target = (leaderShare: number): Target => ({
    prefer: random.fraction() < leaderShare ? 'leader' : 'anybody',
    draw: random.fraction(),
  });
  const { kind } = draft;
  switch (kind) {
    case 'partition-halves':
    case 'partition-majorities-ring':
      return { kind, order: shuffle(nodes, random) };
    case 'partition-leader':
      return { kind, target: target(1) };
    case 'partition-one':
      return { kind, target: { ...target(0), prefer: 'follower' } };
    case 'partition-one-way':
      return { kind, target: target(1), way: random.fraction() < 0.5 ? 'deaf' : 'mute' };
    case 'kill':
      return { kind, target: target(0.5) };
    case 'pause':
      return { kind, target: target(0.75) };
    case 'clock-jump': {
      const clocks = draft.clocks ?? (random.fraction() < 0.5 ? 'wall' : 'wall-and-monotonic');
      const offsetMs = Math.round(jump(clocks, electionMs, random));
      return { kind, target: target(0.5), setting: { offsetMs, rate: 1, clocks } };
    }
    case 'clock-drift': {
      const rate = random.fraction() < 0.5 ? 0.4 + 0.3 * random.fraction() : 1.5 + random.fraction();
      const setting = {
        offsetMs: 0,
        rate: Math.round(rate * 100) / 100,
        clocks: 'wall-and-monotonic',
      } as const;
      return { kind, target: target(0.5), setting };
    }
    case 'member-add':
      return { kind, draw: random.fraction(), stays: random.fraction() < 0.5 };
    case 'member-remove':
    case 'member-replace':
    case 'member-empty':
      return { kind, target: target(0.3) };
  }
}

/** Several times the election timeout; a monotonic clock goes forward only, a wall clock by up to minutes either way. */
function jump(clocks: ClockSetting['clocks'], electionMs: number, random: SeededRandom): number {
  if (clocks === 'wall-and-monotonic') return electionMs * (3 + 9 * random.fraction());
  const sign = random.fraction() < 0.5 ? -1 : 1;
  return sign * electionMs * (4 + 236 * random.fraction() ** 2);
}

function shuffle<T>(items: readonly T[], random: SeededRandom): T[] {
  const shuffled = [...items];
  for (let i = shuffled.length - 1; i > 0; i -= 1) {
    const j = random.below(i + 1);
    [shuffled[i], shuffled[j]] = [shuffled[j] as T, shuffled[i] as T];
  }
  return shuffled;
}
