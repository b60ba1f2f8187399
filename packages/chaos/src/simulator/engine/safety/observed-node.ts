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
 * Whether a node is unchanged: `observe` then returns the same object, and a log with the same last entry is
 * the same log.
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
