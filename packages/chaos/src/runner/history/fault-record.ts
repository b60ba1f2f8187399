// Interprets the record of a fault. A test's own nemesis need not state the effects of its faults. They are then
// inferred from the name of the kind.
import type { Effect } from './effects.ts';
import type { FaultRecord } from './event.ts';

const BY_NAME: readonly (readonly [RegExp, Effect])[] = [
  [/^(?:kill|power-loss)(?:-minority|-majority|-all|:.+)?$/, 'stops'],
  [/kill|crash/, 'restarts'],
  [/^power-loss/, 'loses-unsynced-data'],
  [/^pause/, 'pauses'],
  [/partition/, 'cuts-links'],
  [/^partition-(?:leader|one|halves)$/, 'isolates'],
  [/^(?:latency|jitter|loss|narrow)$/, 'degrades-links'],
  [/^(?:disk-|bit-flip$|truncate$)/, 'impairs-disk'],
  [/^clock/, 'moves-clocks'],
  [/^member-/, 'changes-members'],
];

type Named = Pick<FaultRecord, 'kind' | 'effects'>;

export function effectsOf({ kind, effects }: Named): readonly Effect[] {
  return effects ?? BY_NAME.flatMap(([pattern, effect]) => (pattern.test(kind) ? [effect] : []));
}

export function hasEffect(fault: Named, effect: Effect): boolean {
  return effectsOf(fault).includes(effect);
}

/** Whether the fault is meant to take the leader away. */
export function aimsAtLeader({ kind, effects, reach, measured = {} }: FaultRecord): boolean {
  if (effects !== undefined) return reach === 'leader';
  // A fault that was defined as a `Fault` object has `undoMs` and supplies its own evidence, so nothing is guessed from
  // a part of its name.
  return 'undoMs' in measured ? kind === 'partition-leader' : kind.includes('leader');
}

/** For a node in a membership change: whether it belongs to the cluster during the fault, and after the fault. */
export function membershipOf(
  { kind, nodes, measured }: FaultRecord,
  node: string,
): { readonly during: boolean; readonly after: boolean } {
  if (kind === 'member-replace' && nodes[0] === node) return { during: false, after: false };
  return { during: kind !== 'member-remove', after: measured?.['stays'] !== false };
}
