import { ChaosError } from '../../../../errors.ts';
import type { AddressChange } from '../../../environment/environment.ts';
import type { Fault, TargetPlan } from '../../interface/fault.ts';
import { kill } from '../process/kill.ts';
import type { ProcessState } from '../process/process-fault.ts';

interface AddressState extends ProcessState {
  change?: AddressChange | undefined;
}

/** A node is killed, and comes back under its name at another address, as a replaced container or pod does. */
export const newAddress: Fault<TargetPlan, AddressState> = {
  ...kill,
  name: 'new-address',
  colour: '#a0622d',
  effects: ['stops', 'changes-address'],
  occupies: ['*'],
  unsupported: (environment) =>
    environment.changeAddress === undefined
      ? 'only the services of a compose file in Docker can change their addresses'
      : undefined,
  prepare: async (plan, context) => {
    const state = await kill.prepare(plan, context);
    if (context.environment.fixedAddresses?.includes(state.node) === true)
      throw new ChaosError('fault_refused', `the compose file gives ${state.node} a fixed address`);
    return { ...state, description: `${state.node} killed, and started at a new address` };
  },
  start: async (state, context) => {
    await kill.start(state, context);
    state.change = await context.environment.changeAddress?.(state.node);
  },
  evidence: async (state, context) => {
    const seen = await kill.evidence(state, context);
    const { from, to } = state.change ?? {};
    return { ...seen, evidence: `${seen.evidence ?? state.description}; it moved from ${from} to ${to}` };
  },
};
