import type { Observation } from '../plan.ts';
import { ViolationError } from '../world/world.ts';
import type { ObservedLog } from './observed-log.ts';

/** What was last seen of a node, running or not. */
export interface ObservedNode {
  readonly observation: Observation;
  readonly log: ObservedLog;
}

/** Everybody who was ever seen. */
export type ObservedNodes = ReadonlyMap<string, ObservedNode>;

/** Whether a node is as it was: whoever looks gives the same observation then, and a log that ends as it did is as it was. */
export function isUnchanged({ observation, log }: ObservedNode, now: Observation): boolean {
  return observation === now && log.at(now.last) === now.termAt(now.last);
}

/** Whether a node led the same term at two looks within one life of its process. */
export function staysLeader(last: ObservedNode | null, now: Observation): last is ObservedNode {
  return now.role === 'leader' && last?.observation.role === 'leader' && last.observation.term === now.term;
}

export function assertProperty(condition: boolean, property: string, message: () => string): void {
  if (!condition) throw new ViolationError(property, message());
}
