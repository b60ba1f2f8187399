// A heuristic is kept only as long as it is needed to find some known bug. The self-tests check that by switching the
// heuristic off.

/** The environment variable that lists the heuristics and the sequences to leave out of a default run. */
export const WITHOUT = 'CHAOS_WITHOUT';

export const WORKLOAD_HEURISTICS = [
  'keep-evidence',
  'keep-stalled-keys',
  'reserve-readers',
  'probe-failovers',
  'vary-keys',
  'bursts',
] as const;

export function isSwitchedOff(name: (typeof WORKLOAD_HEURISTICS)[number] | (string & {})): boolean {
  return process.env[WITHOUT]?.split(',').includes(name) === true;
}
