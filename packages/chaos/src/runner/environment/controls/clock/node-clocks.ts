import { ChaosError } from '../../../../errors.ts';
import type { Capability, ClockReading, ClockSetting } from '../../environment.ts';
import { HOST_CLOCK } from './clock-control.ts';

/** The mechanism by which an environment sets and reads the clocks of its nodes. */
export interface NodeClocks {
  /** Whether this clock can be set on `node`, or without that argument on any node. */
  capability(fault: 'clock-wall' | 'clock-monotonic', node?: string): Capability;
  set(node: string, setting: ClockSetting): Promise<void>;
  read(node: string): Promise<ClockReading>;
}

/** For an environment that cannot set clocks. A reset succeeds, since there is nothing to undo. */
export function noClocks(reason: string): NodeClocks {
  const refuse = (): Promise<never> => Promise.reject(new ChaosError('fault_unsupported', reason));
  return {
    capability: () => ({ available: false, reason }),
    set: (_, setting) => (setting === HOST_CLOCK ? Promise.resolve() : refuse()),
    read: refuse,
  };
}
