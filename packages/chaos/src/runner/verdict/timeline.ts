import type { FaultRecord, HistoryEvent, NemesisEvent, NoteRecord } from '../history/event.ts';
import type { LogFindings } from './invariants.ts';
import type { LeaderTerm, Results } from './results.ts';

type Windows = Results['faults']['windows'];

function nemesisEvents(history: readonly HistoryEvent[]): NemesisEvent[] {
  return history.filter((event): event is NemesisEvent => event.process === 'nemesis');
}

/** Each fault with its window, in the order in which they began. */
export function findFaults(history: readonly HistoryEvent[]): Results['faults'] {
  const windows = new Map<string, Windows[number]>();
  for (const { f, time, value } of nemesisEvents(history)) {
    const fault = value as FaultRecord;
    if (f === 'start') {
      const from = time;
      windows.set(fault.id, { ...fault, from, to: fault.status === 'skipped' ? time : null });
    } else if (f === 'stop') {
      const started = windows.get(fault.id);
      if (started === undefined) continue;
      // What was measured while the fault lasted is often known only at its end.
      const { reason, ...ended } = { ...started, ...fault, from: started.from, to: time };
      // The `reason` of an initially indeterminate fault is dropped once its effect has been observed.
      const isDoubted = reason !== undefined && (ended.status !== 'installed' || fault.reason !== undefined);
      windows.set(fault.id, isDoubted ? { ...ended, reason } : ended);
    }
  }
  const all = [...windows.values()];
  const count = (status: FaultRecord['status']): number =>
    all.filter((fault) => fault.status === status).length;
  return {
    installed: count('installed'),
    skipped: count('skipped'),
    indeterminate: count('indeterminate'),
    windows: all,
  };
}

/** The periods of leadership, from status polls; the last one lasts until `end`. */
export function findLeaderTerms(history: readonly HistoryEvent[], end: number): LeaderTerm[] {
  const notes = nemesisEvents(history)
    .filter(({ f }) => f === 'note')
    .map(({ time, value }) => ({ time, note: value as NoteRecord }))
    .filter(({ note }) => note.kind === 'leader' && note.node !== undefined);
  return notes.map(({ time, note }, at) => ({
    node: note.node ?? '',
    term: note.term ?? 0,
    from: time,
    to: notes[at + 1]?.time ?? end,
  }));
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
  const polled = leaderTerms.filter(({ node, term }) => term === 0 || winners.get(term) === node);
  const won = new Set([...polled, ...leaders].map(({ node, term }) => `${term} ${node}`));
  const terms = leaderTerms.reduce((highest, { term }) => Math.max(highest, term), highestTerm);
  return { elections: won.size, terms };
}
