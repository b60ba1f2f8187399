import { isBackend, serviceOf, type Application, type Service } from '../../history/application.ts';
import { restartsNodes } from '../../history/effects.ts';
import { roleOfFault } from '../faults/index.ts';
import type { ScheduledFault } from '../interface/fault-plan.ts';
import type { Fault, Target } from '../interface/fault.ts';

/** Whether a fault may restart a worker, and so repair it. Every service that is not a backend counts as a worker. */
export function mayRestartWorker(
  application: Application,
  action: ScheduledFault['action'],
  { effects = [], reach }: Pick<Fault, 'effects' | 'reach'> = {},
): boolean {
  if (!restartsNodes(effects)) return false;
  // The planner gives a target even to the faults that hit every node.
  if (reach === 'all' || effects.includes('restarts-in-turn')) return true;
  const service = aimedService(application, action);
  // A service with one or two nodes has no minority, so a fault on a minority or majority hits a larger service.
  const isDiverted = (reach === 'minority' || reach === 'majority') && (service?.nodes.length ?? 0) < 3;
  return service === undefined || isDiverted || !isBackend(application, service);
}

function aimedService(application: Application, action: ScheduledFault['action']): Service | undefined {
  const { target } = action as { readonly target?: Target };
  const role = roleOfFault(action.kind);
  if (role !== undefined) return application.services.find(({ name }) => name.split('+').includes(role));
  const leading = target?.prefer === 'leader' && application.services.find(({ hasLeader }) => hasLeader);
  return leading || serviceOf(application, target?.node ?? '');
}
