// A heuristic stays only while a known bug needs it. The self-tests find that out by switching it off.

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
