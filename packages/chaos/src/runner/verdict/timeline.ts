import type { FaultRecord } from '../history/event.ts';
import type { RunView } from '../view/run-view.ts';
import type { LogFindings } from './invariants.ts';
import type { LeaderTerm, Results } from './results.ts';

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

/** The leaders in their order. One that is elected again stands once, since that is no failover. */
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
  // A status may pair a node's former role with its new term, so polls show at most one election in a term.
  const winners = new Map([...leaderTerms, ...leaders].map(({ node, term }) => [term, node]));
  const polled = leaderTerms.filter(
    ({ node, term, isGuess }) => isGuess !== true && (term === 0 || winners.get(term) === node),
  );
  const won = new Set([...polled, ...leaders].map(({ node, term }) => `${term} ${node}`));
  const terms = leaderTerms.reduce((highest, { term }) => Math.max(highest, term), highestTerm);
  return { elections: won.size, terms };
}
