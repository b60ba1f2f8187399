import type { WipeResult } from '../../../environment/environment.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { indeterminate, type Evidence } from '../../interface/injection.ts';
import { lacking } from '../../interface/lacking.ts';
import {
  awaitExpendable,
  chooseMember,
  MEMBER_FAULT,
  proveVote,
  requestReplacement,
  type MemberState,
} from './member-fault.ts';

/** Kills a member and wipes its data. Restarted with the same command, it must rejoin with a new member id. */
export const memberEmpty: Fault<TargetPlan, MemberState> = {
  ...MEMBER_FAULT,
  name: 'member-empty',
  unsupported: (environment) => MEMBER_FAULT.unsupported(environment) ?? lacking(environment, 'kill'),
  prepare: (plan, context) => chooseMember(plan, context, (node, note) => `${node} killed and wiped${note}`),
  start: async (state, context) => {
    const { admin, node } = state;
    state.member = await awaitExpendable(admin, node);
    context.begins();
    const wipe = await admin.pool.empty(node);
    await context.environment.restart(node);
    if (admin.pool.waits(node)) await requestReplacement(admin, state.member.id, node);
    state.proof = await proveWipe(state, wipe);
  },
  stop: ({ node }, { environment }) => environment.restart(node),
};

async function proveWipe(
  { admin, node, member }: MemberState,
  { before, after }: WipeResult,
): Promise<Evidence> {
  const files = { filesBefore: before, filesAfter: after };
  if (before === 0 || after !== 0) return indeterminate(`${node} did not lose its data`, files);
  const proof = await proveVote(admin, node, files, member);
  if (proof.status !== 'installed') return proof;
  return { ...proof, evidence: `all ${before} files of ${node} were deleted; ${proof.evidence}` };
}
