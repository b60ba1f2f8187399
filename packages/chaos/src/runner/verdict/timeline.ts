import { formatDuration } from '../../util/temporal.ts';
import type { FaultRecord } from '../history/event.ts';
import type { RunView } from '../view/run-view.ts';
import type { LogFindings } from './invariants.ts';
import type { LeaderTerm, Results } from './results.ts';
import { onlyPrepares } from './survival.ts';

export function summarizeFaults({ faults: { all } }: RunView): Results['faults'] {
  const count = (status: FaultRecord['status']): number =>
    all.filter((fault) => fault.status === status).length;
  return {
    installed: count('installed'),
    skipped: count('skipped'),
    indeterminate: count('indeterminate'),
    windows: all,
  };
}

/**
 * Lists the recovery time of each fault. A run that ends early does not wait for the recovery from its last faults, so
 * these faults are left out. A system whose workers have stalled has not recovered, even if it accepts writes.
 */
export function listRecoveries(view: RunView, endedEarly: boolean): Results['recoveries'] {
  const { faults, notes } = view;
  const healed = faults.all.filter(
    (one) => one.status !== 'skipped' && one.to !== null && !onlyPrepares(view, one),
  );
  const stalled = notes.some(({ kind }) => kind === 'stall') ? healed.at(-1) : undefined;
  return healed.flatMap(({ id: faultId, kind, to }) => {
    const hasStalled = (to ?? 0) >= (stalled?.from ?? Infinity);
    const milliseconds = hasStalled ? null : (faults.impacts.get(faultId)?.recoveryMs ?? null);
    return milliseconds === null && endedEarly && !hasStalled ? [] : [{ faultId, kind, milliseconds }];
  });
}

export function remarkOnStaleLeaders({ notes }: RunView): string[] {
  const [first, ...others] = notes.filter(({ kind }) => kind === 'stale-leader');
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : ` The report shows ${others.length} more such leaders.`;
  return [`${first.description}, ${formatDuration((first.at ?? first.time) / 1e6)} into the run.${more}`];
}

/** The leaders in their order. A leader that is re-elected is listed only once, since that is not a failover. */
export function listLeaders(leaderTerms: readonly LeaderTerm[]): string[] {
  return leaderTerms.map(({ node }) => node).filter((node, at, all) => node !== all[at - 1]);
}

export function countFailovers(leaderTerms: readonly LeaderTerm[]): number {
  return Math.max(0, listLeaders(leaderTerms).length - 1);
}

/** The number of elections won and the highest term, from both the nodes' logs and status polls. */
export function countElections(
  { leaders, highestTerm }: LogFindings,
  leaderTerms: readonly LeaderTerm[],
): { elections: number; terms: number } {
  // A status may pair a node's former role with its new term, so at most one polled leader counts for each term.
  const winners = new Map([...leaderTerms, ...leaders].map(({ node, term }) => [term, node]));
  const polled = leaderTerms.filter(
    ({ node, term, isGuess }) => isGuess !== true && (term === 0 || winners.get(term) === node),
  );
  const won = new Set([...polled, ...leaders].map(({ node, term }) => `${term} ${node}`));
  const terms = leaderTerms.reduce((highest, { term }) => Math.max(highest, term), highestTerm);
  return { elections: won.size, terms };
}
