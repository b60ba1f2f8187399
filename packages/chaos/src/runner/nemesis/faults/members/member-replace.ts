import { ChaosError } from '../../../../errors.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { lacking } from '../../interface/lacking.ts';
import {
  awaitExpendable,
  chooseMember,
  find,
  isOut,
  MEMBER_FAULT,
  newName,
  proveVote,
  requestReplacement,
  type MemberState,
} from './member-fault.ts';

interface ReplaceState extends MemberState {
  readonly successor: string;
}

/** Replaces a killed member by a new node. At the end the old node is restarted, and must learn that it was removed. */
export const memberReplace: Fault<TargetPlan, ReplaceState> = {
  ...MEMBER_FAULT,
  name: 'member-replace',
  unsupported: (environment) => MEMBER_FAULT.unsupported(environment) ?? lacking(environment, 'kill'),
  prepare: async (plan, context) => {
    const state = await chooseMember(plan, context, (node, note) => `${node}${note} killed`);
    const successor = await newName(state.admin);
    const description = `${state.description} and replaced by ${successor}`;
    return { ...state, nodes: [state.node, successor], description, successor };
  },
  start: async (state, context) => {
    const { admin, node, successor } = state;
    const { environment } = context;
    state.member = await awaitExpendable(admin, node);
    await environment.kill(node);
    context.begins();
    await admin.pool.add(successor, []);
    await requestReplacement(admin, state.member.id, successor).catch(async (cause: unknown) => {
      if (cause instanceof ChaosError && cause.code === 'fault_refused') {
        await giveUp(state);
        await environment.restart(node);
      }
      throw cause;
    });
    state.isAgreed = true;
    state.proof = await proveVote(admin, successor, {}, state.member);
  },
  stop: async (state, { environment }) => {
    const { admin, node, successor, member, isAgreed } = state;
    if (isAgreed === true || (await isOut(admin, member))) admin.pool.release(node);
    else if ((await find(admin, successor)) === undefined) await giveUp(state);
    await environment.restart(node);
  },
};

async function giveUp({ admin, successor }: ReplaceState): Promise<void> {
  await admin.environment.kill(successor);
  admin.pool.release(successor);
}
