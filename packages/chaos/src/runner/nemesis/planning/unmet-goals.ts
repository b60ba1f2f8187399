import { reachesMajority, type Effect } from '../../history/effects.ts';
import { hasEffect } from '../../history/fault-record.ts';
import type { FaultWindow as Window } from '../../view/fault-windows.ts';
import type { RunView } from '../../view/run-view.ts';
import { goalsOf, nameOfGoal, needsThoroughRun, victimOf, type Goal } from './goals.ts';

/** The goals that no fault has met so far, without the goals that cannot apply to a system of this shape. */
export function findUnmetGoals(view: RunView, installed: readonly Window[] = view.faults.installed): Goal[] {
  return findAllUnmet(view, installed).filter(
    (goal) => !needsThoroughRun(goal, view.run?.isBrief) || view.run?.depth === 'thorough',
  );
}

function findAllUnmet({ run, leaderTerms, application }: RunView, installed: readonly Window[]): Goal[] {
  if (run === undefined) return [];
  const { nodes, spared = [], leadership, hasFixedMembers = false } = run;
  const targets = nodes.filter((node) => !spared.includes(node));
  const isSlowedDown = ({ from }: Window): boolean =>
    installed.some(
      (other) => hasEffect(other, 'degrades-links') && other.from <= from && from < (other.to ?? Infinity),
    );
  const hits = ({ on, among }: Goal, fault: Window): boolean => {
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
        return (among ?? [on.node]).some((node) => fault.nodes.includes(node));
    }
  };
  const meets = (goal: Goal, fault: Window): boolean =>
    hasEffect(fault, goal.effect) &&
    (goal.acceptsShorter === true || ((fault.to ?? Infinity) - fault.from) / 1e6 >= (goal.leastMs ?? 0)) &&
    Number(fault.measured?.['missedWrites'] ?? Infinity) >= (goal.leastWrites ?? 0) &&
    (goal.isSlowedDown !== true || isSlowedDown(fault)) &&
    // A sequence lists every node that it might hit, so its list does not prove that a particular node was hit.
    (goal.on === 'any node' || !hasEffect(fault, 'interrupts-recovery')) &&
    hits(goal, fault);
  const applies = ({ effect }: Goal): boolean =>
    effect === 'changes-members'
      ? !hasFixedMembers
      : nodes.length > 1 || !['isolates', 'degrades-links'].includes(effect);
  const hasGuess = leaderTerms.some(({ isGuess }) => isGuess);
  return goalsOf(targets, hasGuess ? 'guessed' : leadership, application).filter(
    (goal) => applies(goal) && !installed.some((fault) => meets(goal, fault)),
  );
}

/** Whether a thorough run would have the faults that this goal needs. True if the history does not say. */
function isPlannable({ end }: RunView, { effect, isSlowedDown = false }: Goal): boolean {
  const needed: Effect[] = isSlowedDown ? [effect, 'degrades-links'] : [effect];
  return needed.every((one) => end?.thoroughEffects?.includes(one) ?? true);
}

/** The faults that took effect, and their steps. A step of a fault can meet a goal too. */
function withSteps({ faults, hits }: RunView): Window[] {
  return [...faults.installed, ...hits.all.filter(({ id }) => faults.get(id)?.status === 'installed')];
}

/** How many goals the run met, among those that a run without a time limit could meet on this machine. */
export function countGoals(view: RunView): { met: number; all: number } {
  const countUnmet = (installed: readonly Window[]): number =>
    new Set(
      findUnmetGoals(view, installed)
        .filter((goal) => isPlannable(view, goal))
        .map(nameOfGoal),
    ).size;
  const all = countUnmet([]);
  return { met: all - countUnmet(withSteps(view)), all };
}

/** `victims`: the targets of the unmet goals of one class, as {@link victimOf} names them. */
function describeMissed(what: string, victims: readonly string[]): string {
  const fault = `${/^[aeiou]/.test(what) ? 'an' : 'a'} ${what}`;
  if (victims.includes('any node')) return `the run did not achieve ${fault}`;
  const targets = victims.map((victim) => (victim.startsWith('all ') ? `${victim} at once` : victim));
  const list = [targets.slice(0, -1).join(', '), targets.at(-1)].filter(Boolean).join(' or ');
  return `the run did not test ${fault} on ${list}`;
}

/**
 * The lines of `Untested` that concern goals: one for each class of fault that was injected but missed a goal, one for
 * all classes that were not tried, and one for those that need a thorough run.
 */
export function describeUnmet(view: RunView): string[] {
  const { faults } = view;
  const installed = withSteps(view);
  const missed = new Map<string, Set<string>>();
  const untried = new Map<Effect, string>();
  for (const goal of findUnmetGoals(view, installed)) {
    const { effect, what } = goal;
    if ([...installed, ...faults.all].some((fault) => fault.status !== 'skipped' && hasEffect(fault, effect)))
      missed.set(what, (missed.get(what) ?? new Set<string>()).add(victimOf(goal)));
    else if (!untried.has(effect)) untried.set(effect, what);
  }
  const further = view.run?.depth === 'default' ? findAllUnmet(view, installed) : [];
  const ofThorough = further.filter((goal) => needsThoroughRun(goal, view.run?.isBrief));
  const thorough = new Set(ofThorough.filter((goal) => isPlannable(view, goal)).map(({ what }) => what));
  const refused = ofThorough.map(({ what }) => what).filter((what) => !thorough.has(what));
  const notTried = new Set([...untried.values(), ...refused]);
  return [
    ...[...missed].map(([what, victims]) => describeMissed(what, [...victims])),
    ...(notTried.size === 0 ? [] : [`not tried: ${[...notTried].join(', ')}`]),
    ...(thorough.size === 0 ? [] : [`only with --thorough: ${[...thorough].join(', ')}`]),
  ];
}
