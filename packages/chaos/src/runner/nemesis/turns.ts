import { SeededRandom } from '@seaworthy/core';

import type { ScheduledFault } from './fault-plan.ts';
import type { Target } from './fault.ts';
import { shuffle } from './shuffle.ts';

type Action = ScheduledFault['action'] & { readonly target?: Target; readonly order?: readonly string[] };

/**
 * Lets the faults of each kind visit the nodes in turn, since a defect may sit on any one of them. A kind that comes too
 * seldom to visit all keeps its aim at the leader, if there is one.
 */
export function takeTurns(
  faults: readonly ScheduledFault[],
  {
    nodes,
    seed,
    hasLeader,
  }: { readonly nodes: readonly string[]; readonly seed: number; readonly hasLeader: boolean },
): ScheduledFault[] {
  const order = shuffle(nodes, new SeededRandom(seed));
  const visits: { readonly kind: string; readonly node: string }[] = [];
  const count = (node: string, kind?: string): number =>
    visits.filter((visit) => visit.node === node && (kind ?? visit.kind) === visit.kind).length;
  const visit = (kind: string, many: number): string[] => {
    const next = order.toSorted((a, b) => count(a, kind) - count(b, kind) || count(a) - count(b));
    visits.push(...next.slice(0, many).map((node) => ({ kind, node })));
    // Only the latest round matters, and a long plan has thousands of faults.
    if (visits.length > 50 * nodes.length) visits.length = 0;
    return next;
  };
  const occurrences = new Map<string, number>();
  for (const { action } of faults) occurrences.set(action.kind, (occurrences.get(action.kind) ?? 0) + 1);
  return faults.map((fault) => {
    const action: Action = fault.action;
    const { kind, target } = action;
    if (kind === 'partition-halves')
      return { ...fault, action: { ...action, order: visit(kind, Math.floor(nodes.length / 2)) } };
    if (typeof target?.draw !== 'number' || target.node !== undefined || !takesTurns(kind)) return fault;
    const isOwed =
      (occurrences.get(kind) ?? 0) >= nodes.length && order.some((node) => count(node, kind) === 0);
    if (hasLeader && !isOwed && target.prefer === 'leader') return fault;
    // A fault of a test's own may depend on the role that it asks for.
    const prefer = !hasLeader || (isOwed && BY_CHANCE.includes(kind)) ? 'anybody' : target.prefer;
    return { ...fault, action: { ...action, target: { ...target, prefer, node: visit(kind, 1)[0] } } };
  });
}

/** The kinds that any node can suffer, whatever role their plan has drawn. */
const BY_CHANCE = [
  'kill',
  'pause',
  'partition-one',
  'partition-one-way',
  'power-loss',
  'clock-jump',
  'clock-drift',
];

function takesTurns(kind: string): boolean {
  return kind !== 'partition-leader' && !kind.startsWith('member-');
}

/** The same action for the node that is `steps` further on: a retry on the same node would fail in the same way. */
export function laterTurn(action: Action, nodes: readonly string[], steps: number): Action {
  const { target, order = [] } = action;
  const isOrder = action.kind.startsWith('partition-') && Array.isArray(action.order);
  const shift = steps % nodes.length;
  return {
    ...action,
    ...(isOrder && { order: [...order.slice(shift), ...order.slice(0, shift)] }),
    ...(typeof target?.draw === 'number' && {
      target: {
        ...target,
        draw: (target.draw + steps / nodes.length) % 1,
        ...(target.node !== undefined && {
          node: nodes[(nodes.indexOf(target.node) + steps) % nodes.length],
        }),
      },
    }),
  };
}
