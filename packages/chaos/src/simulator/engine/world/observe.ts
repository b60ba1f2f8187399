import type { LogIndex, NodeInspection } from '@seaworthy/core';

import type { Observation } from '../plan.ts';
import type { SimulatedNode } from './simulated-node.ts';

/**
 * The current state of a node, or null if it is not running. Most steps change nothing observable. In that case the
 * previous observation, `before`, is returned, and nothing is allocated.
 */
export function observe(node: SimulatedNode, before: Observation | undefined): Observation | null {
  const inspection = node.process?.node?.inspect();
  if (inspection === undefined) return null;
  const { view, applied } = inspection;
  const isAsBefore =
    before !== undefined && before.incarnation === node.incarnation && shows(before, inspection);
  if (isAsBefore) return before;
  return {
    id: node.id,
    incarnation: node.incarnation,
    role: view.role,
    term: view.term,
    votedFor: view.votedFor,
    snapshot: snapshotIndexOf(inspection),
    ...(view.snapshot > applied && { restoring: view.snapshot }),
    applied,
    commit: view.commit,
    durable: view.durable,
    last: view.last,
    firstStored: view.firstStored,
    termAt: (index) => inspection.termAt(index as LogIndex),
    configuration: view.configuration,
    configurationIndex: view.configurationIndex,
    ...identityOf(node),
  };
}

function identityOf({ facts }: SimulatedNode): Pick<Observation, 'identity'> {
  const { identity } = facts;
  return identity === undefined ? {} : { identity };
}

/** Describes a node's state for a line of the trace. */
export function describe(observation: Observation): string {
  const { id, role, term, snapshot, applied, commit, durable, last } = observation;
  return `${id} ${role} term=${term} snapshot=${snapshot} applied=${applied} commit=${commit} durable=${durable} last=${last}`;
}

/**
 * The snapshot index to report. It is capped at the applied index, because the state machine is still at its old index
 * while a received snapshot is being restored.
 */
function snapshotIndexOf({ view, applied }: NodeInspection): number {
  return Math.min(view.snapshot, applied);
}

function shows(observation: Observation, inspection: NodeInspection): boolean {
  const { view, applied } = inspection;
  return (
    observation.role === view.role &&
    observation.term === view.term &&
    observation.votedFor === view.votedFor &&
    observation.snapshot === snapshotIndexOf(inspection) &&
    (observation.restoring ?? observation.snapshot) === view.snapshot &&
    observation.applied === applied &&
    observation.commit === view.commit &&
    observation.durable === view.durable &&
    observation.last === view.last &&
    observation.firstStored === view.firstStored &&
    observation.configuration === view.configuration &&
    observation.configurationIndex === view.configurationIndex
  );
}
