// A node that fails every request is either broken or a standby, and the two look alike from outside.
import { sum } from '../../../util/sum.ts';
import type { Assumption } from '../../history/assumption.ts';
import { ENOUGH_FAILURES } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';

/**
 * A node is known to be a standby if its role has no clients, in which case it gets no requests. It is also known to be
 * one if its status says that it does not lead, in a system in which only the leader serves.
 */
export function assumptionOfStandbys(view: RunView): Assumption[] {
  const { run, service, comparison, leaderTerms, faults } = view;
  if (run?.demandsService !== true || view.succeeded === 0) return [];
  const firstFaultAt = faults.all.find(({ status }) => status !== 'skipped')?.from ?? Infinity;
  const firstLeaders = leaderTerms
    .filter(({ from }, at) => at === 0 || from <= firstFaultAt)
    .map(({ node }) => node);
  const servesAsFollower = ({
    node,
    hasServedAtFirst,
  }: {
    node: string;
    hasServedAtFirst: boolean;
  }): boolean =>
    hasServedAtFirst ? !firstLeaders.includes(node) : leaderTerms.every((term) => term.node !== node);
  const hasStandbys = leaderTerms.length > 0 && !service.reached().some(servesAsFollower);
  const nodes = service
    .unreached()
    .filter((node) => wasTried(view, node))
    .filter((node) => !comparison.nodes.answered.includes(node))
    .filter((node) => !hasStandbys || firstLeaders.includes(node));
  if (nodes.length === 0) return [];
  const error = nodes
    .flatMap((node) => service.through(node, 'write').error ?? service.through(node, 'read').error ?? [])
    .at(0);
  return [
    {
      code: 'undeclared_standby',
      message: `${nodes.join(', ')} failed every request of the run${error === undefined ? '' : `, for example with "${error}"`}. Only a standby may do that.`,
      remedy:
        "Look for the cause in the node's log. If the node is a standby, give it a role that `clientRoles` does not list. If only the leader serves, let the system's `status` return `isLeader`.",
    },
  ];
}

/** Whether the node's failures are more than chance, and began while no fault was active. */
function wasTried({ service, faults }: RunView, node: string): boolean {
  const streaks = [service.through(node, 'write'), service.through(node, 'read')];
  const isUnderFault = (time: number): boolean =>
    faults.all.some(({ from, to }) => from <= time && time < (to ?? Infinity));
  const attempts = streaks.flatMap(({ first, last }) => [first ?? [], last ?? []].flat());
  // A node that hangs gets few requests, because each of its clients waits for a timeout.
  const isEnough =
    sum(streaks.map(({ failures }) => failures)) >= ENOUGH_FAILURES || service.unanswering.has(node);
  return isEnough && attempts.some(({ time }) => !isUnderFault(time));
}
