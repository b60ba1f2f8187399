// The names of faults that `planFaults` and a test's own nemesis use.

/** The kinds that {@link planFaults} plans by default. `nemesis()` knows more. */
export const FAULT_KINDS = [
  'partition-halves',
  'partition-one',
  'partition-leader',
  'partition-majorities-ring',
  'partition-one-way',
  'kill',
  'pause',
  'clock-jump',
  'clock-drift',
  'member-add',
  'member-remove',
  'member-replace',
  'member-empty',
] as const;

export type FaultKind = (typeof FAULT_KINDS)[number];

/** Names for many kinds at once. */
export const FAULT_GROUPS: Readonly<Record<'membership', readonly FaultKind[]>> = {
  membership: FAULT_KINDS.filter((kind) => kind.startsWith('member-')),
};
