import { ChaosError } from '../../../../errors.ts';
import type { Disks } from '../../../environment/controls/disk/disks.ts';
import type { Environment } from '../../../environment/environment.ts';
import type { Fault, FaultContext } from '../../interface/fault.ts';

const NO_DISKS = 'this environment has no disk faults';

export function disksOf({ environment }: FaultContext): Disks {
  if (environment.disks === undefined) throw new ChaosError('fault_unsupported', NO_DISKS);
  return environment.disks;
}

/** What all disk faults have in common. Each may end or restart a process, so none overlaps with a kill or a pause. */
export function diskFault(
  need: 'device' | 'files',
): Pick<Fault, 'effects' | 'facilities' | 'occupies' | 'unsupported'> {
  return {
    facilities: need === 'device' ? ['disk'] : [],
    effects: ['impairs-disk'],
    occupies: ['disk', 'process'],
    unsupported: async ({ disks }: Environment) =>
      disks === undefined ? NO_DISKS : await disks.unavailable(need),
  };
}
