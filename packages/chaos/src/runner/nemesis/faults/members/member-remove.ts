import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import {
  awaitExit,
  awaitExpendable,
  chooseMember,
  END_MS,
  isOut,
  MEMBER_FAULT,
  missVote,
  others,
  since,
  type MemberState,
} from './member-fault.ts';

/**
 * Removes a member, which must then exit on its own. When the fault ends, a node with the same name and no data joins.
 */
export const memberRemove: Fault<TargetPlan, MemberState> = {
  ...MEMBER_FAULT,
  name: 'member-remove',
  prepare: (plan, context) =>
    chooseMember(plan, context, (node, note) => `${node} removed from the cluster${note}`),
  start: async (state, context) => {
    state.member = await awaitExpendable(state.admin, state.node);
    await state.admin.remove(state.member.id);
    state.isAgreed = true;
    context.begins();
    state.proof = await proveRemoval(state);
  },
  stop: async ({ admin, node, member, isAgreed }) => {
    // A request without a response may still have removed the member.
    if (isAgreed === true || (await isOut(admin, member)))
      await admin.pool.add(node, others(admin, node).slice(0, 2));
  },
  leftOver: ({ admin, node }) => missVote(admin, node),
};

async function proveRemoval({ admin, node, member }: MemberState): Promise<Evidence> {
  const begin = performance.now();
  if (!(await isOut(admin, member, END_MS)))
    return indeterminate(admin.listFailure ?? `${node} is still a member`);
  const exitCode = await awaitExit(admin, node);
  if (exitCode === undefined) return indeterminate(`${node} is no longer a member, but is still running`);
  const evidence = `the leader no longer lists ${node}, and its process ended with exit code ${exitCode}`;
  return { status: 'installed', evidence, measured: { endedByItselfAfterMs: since(begin), exitCode } };
}
