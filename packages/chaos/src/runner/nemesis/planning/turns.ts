import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Target } from '../interface/fault.ts';

type Action = ScheduledFault['action'] & { readonly target?: Target; readonly order?: readonly string[] };

/**
 * Makes the faults of each kind visit the nodes in turn, unless their target already names a node, since a defect may
 * affect only one of the nodes.
 */
export function takeTurns(faults: readonly ScheduledFault[], nodes: readonly string[]): ScheduledFault[] {
  const turns = new Map<string, number>();
  return faults.map((fault) => {
    const { kind, target }: Action = fault.action;
    if (typeof target?.draw !== 'number' || target.node !== undefined) return fault;
    const turn = turns.get(kind) ?? turns.size;
    turns.set(kind, turn + 1);
    return { ...fault, action: { ...fault.action, target: { ...target, node: nodes[turn % nodes.length] } } };
  });
}

/**
 * Aims the same action at the node `steps` positions later, since a retry on the same node would fail in the same way.
 */
export function laterTurn(action: Action, nodes: readonly string[], steps: number): Action {
  const { target, order = [] } = action;
  const isOrder = Array.isArray(action.order) && order.every((node) => nodes.includes(node));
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
