import { messageOf } from '../../../../errors.ts';
import { pollRoles } from '../../../environment/role-poller.ts';
import type { Fault } from '../../interface/fault.ts';
import { idsOf } from '../../interface/nodes.ts';
import { MemberAdmin } from './member-admin.ts';
import {
  awaitExit,
  find,
  MEMBER_FAULT,
  newName,
  proveVote,
  SPARE_MS,
  type MemberState,
} from './member-fault.ts';

interface AddPlan {
  /** In [0, 1); picks the members through which the node joins. */
  readonly draw: number;
  readonly stays: boolean;
  /**
   * The new node is removed again if the cluster already has this size. Otherwise the cluster would keep growing in a
   * long run.
   */
  readonly maxNodes?: number;
}

interface AddState extends MemberState {
  readonly through: readonly string[];
  readonly stays: boolean;
  refusal?: string | undefined;
}

/** A new node joins and votes. Unless it stays, it is removed again at the end. */
export const memberAdd: Fault<AddPlan, AddState> = {
  ...MEMBER_FAULT,
  name: 'member-add',
  minNodes: 1,
  plan: ({ random }) => ({ draw: random.fraction(), stays: random.fraction() < 0.5 }),
  adapt: (plan, { nodes }) => ({ ...plan, maxNodes: nodes.length + 2 }),
  prepare: async (plan, { environment, signal }) => {
    const admin = new MemberAdmin(environment, signal);
    const { answering } = await pollRoles(environment);
    const members = answering.length === 0 ? idsOf(environment) : answering;
    const from = Math.floor(plan.draw * members.length);
    const through = [...members.slice(from), ...members.slice(0, from)].slice(0, 2);
    const node = await newName(admin);
    const stays = plan.stays && environment.nodes.length < (plan.maxNodes ?? Infinity);
    const description = `${node} joins through ${through.join(' and ')}${stays ? '' : ' and leaves again'}`;
    return { admin, node, nodes: [node], description, through, stays };
  },
  start: async (state, context) => {
    const { admin, node, through, stays } = state;
    context.begins();
    await admin.pool.add(node, through);
    state.proof = await proveVote(admin, node, { stays });
  },
  stop: async (state) => {
    const { admin, node, stays } = state;
    if (stays) return;
    const member = await admin.until(SPARE_MS, () => find(admin, node));
    if (member === undefined) return;
    state.refusal = await admin.remove(member.id).then(() => undefined, messageOf);
    if (state.refusal !== undefined) return;
    await awaitExit(admin, node);
    admin.pool.release(node);
  },
  leftOver: ({ node, refusal }) =>
    Promise.resolve(refusal === undefined ? undefined : `${node} stays: ${refusal}`),
};
