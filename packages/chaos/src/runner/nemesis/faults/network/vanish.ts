import type { Link } from '../../../environment/environment.ts';
import type { Fault, FaultContext, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import { lacking } from '../../interface/lacking.ts';
import { idsOf } from '../../interface/nodes.ts';
import { kill, whileIdle } from '../process/kill.ts';
import type { ProcessState } from '../process/process-fault.ts';
import { Cuts } from './cuts.ts';
import { isolate } from './grudge.ts';
import { addRule, countRule, removeRule, ruleObstacle } from './link-controls.ts';

interface VanishState extends ProcessState {
  /** The links to and from the node. */
  readonly links: readonly Link[];
}

/**
 * A node's machine fails without closing its connections, and comes back with its data and its address. A peer's connection
 * stays half-open until the peer sends something, which is then answered with a reset.
 */
export const vanish: Fault<TargetPlan, VanishState> = {
  name: 'vanish',
  colour: '#8c4a3c',
  effects: ['stops', 'abandons-connections'],
  minNodes: 2,
  occupies: ['*'],
  unsupported: async (environment) =>
    lacking(environment, 'kill') ?? (await ruleObstacle(environment, 'abandon')),
  plan: (context) => ({ target: context.target(0.5) }),
  prepare: async (plan, context) => {
    const state = await kill.prepare(plan, context);
    const links = isolate(idsOf(context.environment), state.nodes);
    return { ...state, links, description: `${state.node} vanished without closing its connections` };
  },
  // The node vanishes while the clients are idle. A peer with a request in flight would retransmit it, and so learn
  // that the connection is gone.
  start: (state, context) => whileIdle(context, () => start(state, context)),
  evidence,
  stop: async (state, context) => {
    const { id, environment } = context;
    await removeRule(environment, id, state.links);
    await Cuts.of(environment).set(id, []);
    await kill.stop(state, context);
  },
};

/** A cut alone is not enough: the kernel outlives the process, and would resend its FIN once the cut is healed. */
async function start(state: VanishState, context: FaultContext): Promise<void> {
  const { id, environment } = context;
  const { node, links } = state;
  await Cuts.of(environment).set(id, links);
  // Pause the node first, so that it cannot react to the loss of its sockets.
  await environment.pause(node);
  try {
    await addRule(environment, id, { action: 'abandon', links: links.filter(({ from }) => from === node) });
  } finally {
    await kill.start(state, context);
  }
}

async function evidence(state: VanishState, context: FaultContext): Promise<Evidence> {
  const killed = await kill.evidence(state, context);
  if (killed.status !== 'installed') return killed;
  const connections = await countRule(context.environment, context.id, state.links);
  const measured = { ...killed.measured, connections };
  if (connections === 0)
    return indeterminate(`no other node had a TCP connection to ${state.node}`, measured);
  const left = connections === 1 ? '1 connection was' : `${connections} connections were`;
  return { status: 'installed', evidence: `${killed.evidence}; ${left} left half-open`, measured };
}
