import type { Observation } from '../plan.ts';
import { ViolationError } from '../world/world.ts';
import type { ObservedLog } from './observed-log.ts';

/** What was last seen of a node, running or not. */
export interface ObservedNode {
  readonly observation: Observation;
  readonly log: ObservedLog;
}

/** The latest observation of every node, by id. */
export type ObservedNodes = ReadonlyMap<string, ObservedNode>;

/**
 * Whether a node is unchanged since its last observation. In that case `observe` has returned the same object. Only the
 * last log entry needs comparing, because logs with the same last entry are identical.
 */
export function isUnchanged({ observation, log }: ObservedNode, now: Observation): boolean {
  return observation === now && log.at(now.last) === now.termAt(now.last);
}

/** Whether a node led the same term in two observations of one incarnation. */
export function staysLeader(last: ObservedNode | null, now: Observation): last is ObservedNode {
  return now.role === 'leader' && last?.observation.role === 'leader' && last.observation.term === now.term;
}

export function assertProperty(condition: boolean, property: string, message: () => string): void {
  if (!condition) throw new ViolationError(property, message());
}
