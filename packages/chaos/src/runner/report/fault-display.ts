// Computes the times and descriptions of a fault, so that all parts of a report display the fault in the same way.
import type { Effect } from '../history/effects.ts';
import { hasEffect } from '../history/fault-record.ts';
import { startOfInjection } from '../history/start-of-injection.ts';
import type { FaultWindow } from './data.ts';

/** If an injection takes less than this, the report does not show separately when the fault came into force. */
const NOTABLE_INJECTION_NS = 100e6;

/** A report shows a fault from the start of its injection. */
export function fromInjection(fault: FaultWindow): FaultWindow {
  return { ...fault, from: startOfInjection(fault), inForceFrom: fault.from };
}

/** When a fault was in force, if that is notably later than the start of its injection. */
export function lateEffectOf({ from, inForceFrom = from }: FaultWindow): { inForceFrom?: number } {
  return inForceFrom - from < NOTABLE_INJECTION_NS ? {} : { inForceFrom };
}

/**
 * Describes what happens when a fault ends. Repeating the fault's own description would read like a second injection.
 */
export function describeEnd(fault: FaultWindow): string {
  const has = (...effects: Effect[]): boolean => effects.some((effect) => hasEffect(fault, effect));
  const nodes = fault.nodes.join(', ');
  const ends = [
    has('stops', 'shuts-down') && `${nodes} restarted`,
    has('pauses') && `${nodes} resumed`,
    has('cuts-links') && (has('isolates') ? `${nodes} reconnected` : 'the cut links are restored'),
  ].filter((end) => end !== false);
  // A fault of several steps may have undone its effects before its end.
  const hasSteps =
    has('interrupts-recovery', 'restarts', 'changes-members') || (fault.steps ?? []).length > 0;
  return ends.length === 0 || hasSteps || nodes === '' || fault.status !== 'installed'
    ? `no longer in force: ${fault.description}`
    : ends.join('; ');
}
