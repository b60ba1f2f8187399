// A test's own nemesis names the faults that must take effect. One such name may stand for several kinds of faults.
import type { FaultRecord } from '../history/event.ts';
import { FAULT_GROUPS, FAULT_KINDS } from '../nemesis/faults/kinds.ts';

/** The nemesis `operators` records its work under these kinds, and reports any unfinished task itself. */
const OPERATOR_TASKS = ['replace', 'access', 'certificates', 'backup'];

/**
 * For each required name, the faults that were attempts to inject it. If a name is exactly the kind of a planned fault,
 * it matches only that kind.
 */
export function attemptsByName<Fault extends FaultRecord>(
  names: readonly string[],
  faults: readonly Fault[],
): Map<string, Fault[]> {
  const isExact = (name: string): boolean =>
    faults.some(
      ({ kind, effects, status }) => kind === name && (effects !== undefined || status === 'skipped'),
    );
  const required = new Set(
    names.flatMap((name): readonly string[] =>
      name === 'membership' && !isExact(name) ? FAULT_GROUPS.membership : [name],
    ),
  );
  const attemptsAt = (name: string): Fault[] => {
    const isFamily = !isExact(name);
    return faults.filter(({ kind }) => kind === name || (isFamily && isCaseOf(kind, name, required)));
  };
  return new Map([...required].map((name) => [name, attemptsAt(name)]));
}

function isCaseOf(kind: string, name: string, required: ReadonlySet<string>): boolean {
  if (name === 'operators' && OPERATOR_TASKS.includes(kind)) return true;
  // `partition-one-way` is a kind of its own, and not a case of `partition-one`. The same holds for any kind that is
  // required under its own name.
  const areBuiltIn = [kind, name].every((each) => FAULT_KINDS.some((known) => known === each));
  return !areBuiltIn && !required.has(kind) && kind.startsWith(`${name}-`);
}
