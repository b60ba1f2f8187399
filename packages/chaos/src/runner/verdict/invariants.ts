// Checks the invariants that clients cannot see. The runner compares the final states of the nodes itself. It knows no
// log format, so the system supplies a function that checks the nodes' logs, and the runner adopts its findings.
import { INVARIANTS } from './all-checks.ts';
import type { CheckReport, FinalState, InvariantViolation, LeaderTerm, Results } from './results.ts';

/** What the logs of all nodes show. */
export interface LogFindings {
  /** False if no node logged anything that could be checked. */
  readonly hasEvents: boolean;
  readonly violations: readonly InvariantViolation[];
  /** The elections that were won; one may be listed several times. */
  readonly leaders: readonly Pick<LeaderTerm, 'node' | 'term'>[];
  readonly highestTerm: number;
}

/** Reads and checks the log of each node. A file may be missing. */
export type CheckLogs = (
  files: readonly { readonly node: string; readonly path: string }[],
) => Promise<LogFindings>;

// Declared here because the environments, which are a lower layer, have no use for it.
declare module '../environment/system.ts' {
  interface SystemUnderTest {
    /** Checks the logs of the nodes after a run. `seaworthyServer` provides it. */
    readonly checkLogs?: CheckLogs;
  }
}

export const NO_LOG_FINDINGS: LogFindings = { hasEvents: false, violations: [], leaders: [], highestTerm: 0 };

/** Without a violation or a logged event, the verdict is `unknown`. */
export function judgeInvariants(logs: LogFindings, ending?: FinalState): Results['invariants'] {
  const violations = [...logs.violations, ...(ending === undefined ? [] : checkStates(ending))];
  if (violations.length > 0) return { verdict: 'invalid', violations };
  return { verdict: logs.hasEvents ? 'valid' : 'unknown', violations };
}

export function reportOnInvariants({ verdict, violations: found }: Results['invariants']): CheckReport {
  const violations = found.map(({ invariant, sentence, time }) => ({
    sentence: `violated invariant (${invariant}): ${sentence}`,
    ...(time !== undefined && { period: { from: time, to: time } }),
  }));
  if (verdict !== 'unknown') return { name: INVARIANTS, verdict, violations };
  return { name: INVARIANTS, verdict, reason: 'no node logged any Raft events', violations };
}

/** Nodes that applied the same index have the same state (state machine safety, Raft figure 3). */
function checkStates({ states }: FinalState): InvariantViolation[] {
  return states.flatMap((state, position) => {
    const other = states.slice(0, position).find(({ applied }) => applied === state.applied);
    if (other === undefined || other.hash === state.hash) return [];
    const nodes = [other.node, state.node];
    const sentence = `${nodes.join(' and ')} have applied the log up to ${state.applied}, but have different data`;
    return [{ invariant: 'equal state', sentence, nodes }];
  });
}
