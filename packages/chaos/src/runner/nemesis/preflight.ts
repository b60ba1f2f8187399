import type { Environment } from '../environment/environment.ts';
import { callFault } from './call-fault.ts';
import type { LeftOutFault } from './fault-plan.ts';
import type { Fault } from './fault.ts';
import { FAULTS } from './faults/index.ts';
import { lacking } from './lacking.ts';

/** Outside this computer, these groups and kinds are tried out inside the nodes, which must run for that. */
const TRIED_IN_NODES = ['network', 'bit-flip', 'truncate', 'cpu-starve', 'clock-shift'];

/**
 * The built-in ones among `faults` that cannot be injected, as far as that shows before the nodes start. It is for the
 * user alone: the plan asks every fault again once they run.
 */
export async function preflight(faults: readonly Fault[], environment: Environment): Promise<LeftOutFault[]> {
  const asked = FAULTS.filter(
    ({ fault, group = '' }) =>
      faults.includes(fault) &&
      (environment.name === 'local' || ![fault.name, group].some((name) => TRIED_IN_NODES.includes(name))),
  );
  const found = asked.map(async ({ fault, group }) => {
    const reason = await callFault(fault, 'unsupported', undefined, () =>
      group === 'clock' ? lacking(environment, 'clock-wall') : fault.unsupported?.(environment),
    ).catch(() => undefined);
    return reason === undefined ? [] : [{ kind: fault.name, reason }];
  });
  return (await Promise.all(found)).flat();
}
