import { formatDuration } from '../../../util/temporal.ts';
import { dependentsOf, serviceOf, type Application, type Service } from '../../history/application.ts';
import { displayText } from '../../history/display-text.ts';
import type { Effect } from '../../history/effects.ts';
import type { FaultRecord } from '../../history/event.ts';

/** How a fault is described, by its effect. The first entry whose effect the fault has is used. */
const EVENTS: readonly (readonly [Effect, (victim: string) => string])[] = [
  ['changes-address', (victim) => `${victim} came back at a new address`],
  ['abandons-connections', (victim) => `${victim} vanished without closing its connections`],
  ['stops', (victim) => `${victim} was restarted`],
  ['shuts-down', (victim) => `${victim} was restarted`],
  ['resets-connections', (victim) => `the connections of ${victim} were reset`],
  ['isolates', (victim) => `${victim} was unreachable`],
  ['pauses', (victim) => `${victim} was paused`],
];

/** The pauses between a driver's attempts may have grown to minutes after a fault of this length. */
const LONG_FAULT_MS = 60_000;

export interface Stall {
  readonly fault: Pick<FaultRecord, 'nodes' | 'description' | 'effects'> & { readonly plannedMs: number };
  /** Whether the clients' operations fail, or their work is accepted and not done. */
  readonly of: 'operations' | 'work';
  /** The nodes that do not answer. */
  readonly silent: readonly string[];
}

/**
 * Returns the cause of a stall, such as `worker did not resume after redis was restarted`, and the nodes that are
 * suspected.
 */
export function describeStall(
  application: Application,
  stall: Stall,
): { readonly nodes: string[]; readonly cause: string } {
  const { nodes, description, effects = [] } = stall.fault;
  const suspects = findSuspects(application, stall);
  const [victim = ''] = nodes;
  const phrase = nodes.length === 1 ? EVENTS.find(([effect]) => effects.includes(effect))?.[1] : undefined;
  // No service can be blamed in this case: a service that accepts the work may do it itself, or may pass it to a
  // service that is not one of the nodes.
  const isOpen =
    stall.of === 'work' && stall.silent.length === 0 && suspects.some(({ hasClients }) => hasClients);
  const subject = isOpen ? 'the work' : suspects.map(({ name }) => name).join(' or ');
  const event = phrase?.(victim) ?? `"${displayText(description)}"`;
  return { nodes: suspects.flatMap((one) => one.nodes), cause: `${subject} did not resume after ${event}` };
}

/**
 * If even a correct service may be slow to notice the end of this fault, returns advice on what to look for in a
 * service that never notices.
 */
export function slowRecoveryHint({ effects = [], plannedMs }: Stall['fault']): string | undefined {
  if (effects.includes('abandons-connections'))
    return 'a connection that only waits for data needs TCP keepalive, a heartbeat or a timeout';
  if (plannedMs < LONG_FAULT_MS) return undefined;
  return `the fault lasted ${formatDuration(plannedMs)}, so look for a limit on the number of reconnection attempts`;
}

function findSuspects(application: Application, { fault, of, silent }: Stall): Service[] {
  const servicesOf = (nodes: readonly string[]): Service[] => [
    ...new Set(nodes.flatMap((node) => serviceOf(application, node) ?? [])),
  ];
  const victims = servicesOf(fault.nodes);
  const dependents = [...new Set(victims.flatMap((victim) => dependentsOf(application, victim)))];
  // A service that accepts the clients' work has resumed, unless it also does that work.
  const likely = dependents.filter(({ hasClients }) => hasClients === (of === 'operations'));
  const candidates = [servicesOf(silent), likely, dependents, victims];
  return candidates.find(({ length }) => length > 0) ?? [...application.services];
}
