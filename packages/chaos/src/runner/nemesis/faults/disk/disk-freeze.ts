import type { Fault } from '../../interface/fault.ts';
import { FREEZE_FAULT, type FreezePlan, type FreezeState } from './freeze-fault.ts';

/** Every write of a node blocks until the fault ends, while the node's other threads and its reads continue. */
export const diskFreeze: Fault<FreezePlan, FreezeState> = {
  ...FREEZE_FAULT,
  name: 'disk-freeze',
  colour: '#3d6f8e',
  plan: (context) => ({ target: context.target(0.5) }),
};
