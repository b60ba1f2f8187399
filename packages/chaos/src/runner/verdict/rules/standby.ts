// A node that fails every request is either broken or a standby, and the two look alike from outside.
import { sum } from '../../../util/sum.ts';
import type { Assumption } from '../../history/assumption.ts';
import { ENOUGH_FAILURES } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';

/**
 * A node is known to be a standby only if the test says so: either its role has no clients, in which case it gets no
 * requests, or its status declares it. That a node does not lead is no such declaration, because the followers of most
 * systems forward their requests.
 */
export function assumptionOfStandbys(view: RunView): Assumption[] {
  const { run, end, service, comparison, leaderTerms, faults } = view;
  if (run?.demandsService !== true || view.succeeded === 0) return [];
  const firstFaultAt = faults.all.find(({ status }) => status !== 'skipped')?.from ?? Infinity;
  const firstLeaders = leaderTerms
    .filter(({ from }, at) => at === 0 || from <= firstFaultAt)
    .map(({ node }) => node);
  const servesOnlyAsLeader = doesOnlyLeaderServe(view, firstLeaders);
  // A leader is guessed only among programs for Maelstrom, whose protocol lets the followers refuse every request.
  const mayRefuse = servesOnlyAsLeader && leaderTerms.some(({ isGuess }) => isGuess);
  const isUndeclared = (node: string): boolean =>
    firstLeaders.includes(node) || !(mayRefuse || end?.standbys?.includes(node) === true);
  const unreached = service
    .unreached()
    .filter(
      (node) => wasTried(view, node) && !comparison.nodes.answered.includes(node) && isUndeclared(node),
    );
  // Failovers may have let every node serve for a while, although no follower ever did.
  const followers = (servesOnlyAsLeader ? service.reached() : []).filter(
    (node) =>
      !firstLeaders.includes(node) &&
      service.firstSample(node).tried >= ENOUGH_FAILURES &&
      isUndeclared(node),
  );
  const [nodes, when] = unreached.length > 0 ? [unreached, 'of the run'] : [followers, 'as a follower'];
  if (nodes.length === 0) return [];
  const error = nodes
    .flatMap((node) => service.through(node, 'write').error ?? service.through(node, 'read').error ?? [])
    .at(0);
  return [
    {
      code: 'undeclared_standby',
      message: `${nodes.join(', ')} failed every request ${when}${error === undefined ? '' : `, for example with "${error}"`}. Only a standby may do that.`,
      remedy:
        "Look for the cause in the node's log. If only the leader serves by design, let the system's `status` return `{ isLeader, isStandby: !isLeader }`. If the node never serves, give it a role that `clientRoles` does not list.",
    },
  ];
}

/**
 * Whether no follower served anything before the first fault or under the last leader. Between these periods, the
 * history does not show exactly who led.
 */
function doesOnlyLeaderServe(
  { service, comparison, leaderTerms }: RunView,
  firstLeaders: readonly string[],
): boolean {
  const last = leaderTerms.at(-1);
  if (last === undefined) return false;
  const servesAsFollower = (node: string): boolean =>
    leaderTerms.every((term) => term.node !== node) ||
    (!firstLeaders.includes(node) && service.firstSample(node).ok > 0) ||
    (node !== last.node &&
      (comparison.nodes.answered.includes(node) ||
        Math.max(service.through(node, 'read').takenAt, service.through(node, 'write').takenAt) > last.from));
  return !service.reached().some(servesAsFollower);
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
