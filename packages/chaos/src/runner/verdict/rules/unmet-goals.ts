import { hasEffect } from '../../compat/stored/fault-names.ts';
import { reachesMajority, type Effect } from '../../history/effects.ts';
import type { RunStart } from '../../history/run-notes.ts';
import { goalsOf, victimOf, type Goal } from '../../nemesis/goals.ts';
import type { LeaderTerm, Results } from '../results.ts';

type Window = Results['faults']['windows'][number];

/** The goals of the run that none of these faults has met. */
export function findUnmetGoals(
  { nodes, spared = [], leadership }: Pick<RunStart, 'nodes' | 'spared' | 'leadership'>,
  faults: readonly Window[],
  leaderTerms: readonly LeaderTerm[],
): Goal[] {
  const targets = nodes.filter((node) => !spared.includes(node));
  const hits = ({ on }: Goal, fault: Window): boolean => {
    switch (on) {
      case 'any node':
        return true;
      case 'all nodes':
        return fault.reach === 'all' || targets.every((node) => fault.nodes.includes(node));
      case 'a majority':
        return reachesMajority(fault) || 2 * fault.nodes.length > targets.length;
      case 'the leader':
        return (
          fault.reach === 'leader' ||
          fault.nodes.includes(leaderTerms.findLast(({ from }) => from <= fault.from)?.node ?? '')
        );
      default:
        return fault.nodes.includes(on.node);
    }
  };
  const meets = (goal: Goal, fault: Window): boolean =>
    fault.status === 'installed' &&
    hasEffect(fault, goal.effect) &&
    ((fault.to ?? Infinity) - fault.from) / 1e6 >= (goal.leastMs ?? 0) &&
    // A sequence lists all nodes that it may hit.
    (goal.on === 'any node' || !hasEffect(fault, 'interrupts-recovery')) &&
    hits(goal, fault);
  return goalsOf(targets, leadership).filter((goal) => !faults.some((fault) => meets(goal, fault)));
}

/** One phrase for each class of fault that missed some nodes, and one for all classes that were not tried. */
export function describeUnmet(goals: readonly Goal[], installed: readonly Window[]): string[] {
  const missed = new Map<string, Set<string>>();
  const untried = new Map<Effect, string>();
  for (const goal of goals) {
    const { effect, what } = goal;
    if (installed.some((fault) => hasEffect(fault, effect)))
      missed.set(what, (missed.get(what) ?? new Set<string>()).add(victimOf(goal)));
    else if (!untried.has(effect)) untried.set(effect, what);
  }
  return [
    ...[...missed].map(([what, victims]) => `no ${what} hit ${[...victims].join(', ')}`),
    ...(untried.size === 0 ? [] : [`not tried: ${[...untried.values()].join(', ')}`]),
  ];
}
