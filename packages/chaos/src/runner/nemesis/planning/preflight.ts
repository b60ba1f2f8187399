import type { Environment } from '../../environment/environment.ts';
import { FAULTS, faultsNamed } from '../faults/index.ts';
import { callFault } from '../interface/call-fault.ts';
import type { LeftOutFault } from '../interface/fault-plan.ts';
import type { Fault } from '../interface/fault.ts';
import { lacking, neverApplies } from '../interface/lacking.ts';

/** Support for these faults can be tested only inside running nodes, unless the nodes are local processes. */
const TRIED_IN_NODES = faultsNamed(['network', 'bit-flip', 'truncate', 'cpu-starve', 'clock-shift']);

/**
 * Lists the built-in faults among `faults` that cannot be injected, as far as that is known before the nodes start. The
 * planner checks every fault again once the nodes are running.
 */
export async function preflight(faults: readonly Fault[], environment: Environment): Promise<LeftOutFault[]> {
  const asked = FAULTS.filter(
    ({ fault }) =>
      faults.includes(fault) &&
      !neverApplies(fault, environment) &&
      (environment.name === 'local' || !TRIED_IN_NODES.includes(fault)),
  );
  const found = asked.map(async ({ fault }) => {
    const reason = await callFault(fault, 'unsupported', undefined, () =>
      fault.facilities?.includes('clock')
        ? lacking(environment, 'clock-wall')
        : fault.unsupported?.(environment),
    ).catch(() => undefined);
    return reason === undefined ? [] : [{ kind: fault.name, reason }];
  });
  return (await Promise.all(found)).flat();
}
