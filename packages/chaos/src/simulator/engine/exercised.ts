import type { ClusterExercised } from './plan.ts';

/** Labels of the coverage counters, in the order of the report. */
export const CLUSTER_EXERCISED: Readonly<Record<keyof ClusterExercised, string>> = {
  elections: 'elections',
  truncations: 'truncations',
  snapshotsTaken: 'snapshots taken',
  snapshotsInstalled: 'snapshots installed',
  configurations: 'configuration changes',
  recoveries: 'recoveries',
  crashes: 'crashes',
  partitions: 'partitions',
  pauses: 'pauses',
  clockFaults: 'clock faults',
  diskFaults: 'disk faults',
  repairs: 'repairs of damaged logs',
  transfers: 'transfers',
  mistakes: 'operator mistakes',
  refusals: 'nodes that refused to start',
  operations: 'operations',
  unknownOperations: 'operations of unknown outcome',
};

/** Coverage counters while they are being counted. */
export type Counts<Exercised> = Record<keyof Exercised, number>;

/** A counter at zero for each label. */
export function zeroCounts<Name extends string>(
  labels: Readonly<Record<Name, string>>,
): Record<Name, number> {
  return Object.fromEntries(Object.keys(labels).map((name) => [name, 0])) as Record<Name, number>;
}

/** If a run exercised nothing that could have gone wrong, returns the reason. Otherwise returns null. */
export function whyInconclusive(exercised: ClusterExercised): string | null {
  if (exercised.operations === 0) return 'no operation succeeded';
  const { elections, truncations, snapshotsInstalled, configurations, recoveries } = exercised;
  const met = elections > 1 || truncations + snapshotsInstalled + configurations + recoveries > 0;
  return met
    ? null
    : 'the run tested too little: it had no second election, truncated log, installed snapshot, membership change or recovery';
}
