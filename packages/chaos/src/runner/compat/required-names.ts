// A test's own nemesis lists the faults that must take effect by names, which may stand for several kinds.
import { FAULT_GROUPS, FAULT_KINDS } from './schedule.ts';

/** The nemesis `operators` records its work under these kinds, and reports by itself what it left undone. */
const OPERATOR_TASKS = ['replace', 'access', 'certificates', 'backup'];

export function expandNames(names: readonly string[]): Set<string> {
  return new Set(
    names.flatMap((name): readonly string[] => (name === 'membership' ? FAULT_GROUPS.membership : [name])),
  );
}

export function isOfName(kind: string, name: string, required: ReadonlySet<string>): boolean {
  if (kind === name || (name === 'operators' && OPERATOR_TASKS.includes(kind))) return true;
  // `partition-one-way` is a kind of its own, not a case of `partition-one`; so is any kind that is required itself.
  const areBuiltIn = [kind, name].every((each) => FAULT_KINDS.some((known) => known === each));
  return !areBuiltIn && !required.has(kind) && kind.startsWith(`${name}-`);
}
