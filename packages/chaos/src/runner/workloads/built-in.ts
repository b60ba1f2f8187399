import { isDoneWhenAcknowledged, type Workload } from './workload.ts';

/** A symbol from the global registry, since a test file may have its own copy of this package. */
const MARK = Symbol.for('@seaworthy/chaos.builtInChecks');

interface Mark extends Pick<Workload, 'name' | 'options' | 'final' | 'generator' | 'refusals'> {
  readonly checks: readonly unknown[];
}

function checksOf({ checker, rules = [] }: Workload): unknown[] {
  return [checker, rules].flat();
}

function markOf(workload: Workload): Mark | undefined {
  return Reflect.get(checksOf(workload)[0] as object, MARK) as Mark | undefined;
}

/**
 * Marks the checkers of this workload so that {@link builtInOptions} recognizes them, even in a copy of the workload
 * with other fields.
 */
export function markBuiltIn(workload: Workload): Workload {
  const checks = checksOf(workload);
  const mark: Mark = { ...workload, checks };
  Object.defineProperty(checks[0], MARK, { value: mark });
  if (workload.done !== undefined) Object.defineProperty(workload.done, MARK, { value: mark });
  if (workload.final !== undefined) Object.defineProperty(workload.final, MARK, { value: true });
  return workload;
}

/**
 * The options from which the workload's checkers can be recreated. Undefined unless the checkers are the very objects
 * that the built-in workload of that name created, because two checkers may look alike but judge differently.
 */
export function builtInOptions(workload: Workload): Workload['options'] {
  const checks = checksOf(workload);
  const mark = markOf(workload);
  const isSame = mark?.checks.length === checks.length && mark.checks.every((one, at) => one === checks[at]);
  return isSame && mark.name === workload.name ? mark.options : undefined;
}

/** The line of a test file that gives a built-in workload further options, whose values are source text. */
export function lineWithOptions(workload: Workload, more: Readonly<Record<string, string>>): string {
  const { name } = workload;
  const known = Object.entries(builtInOptions(workload) ?? {}).map(([option, value]): [string, string] => [
    option,
    JSON.stringify(value).replaceAll('"', "'"),
  ]);
  const done = declaresDone(workload) && { done: isDoneWhenAcknowledged(workload) ? "'acknowledged'" : '…' };
  const options = Object.entries({ ...Object.fromEntries(known), ...done, ...more }).map((pair) =>
    pair.join(': '),
  );
  return `workload: workloads${name.includes('-') ? `['${name}']` : `.${name}`}({ ${options.join(', ')} }),`;
}

export function hasOwnGenerator(workload: Workload): boolean {
  return markOf(workload)?.generator !== workload.generator;
}

/** Whether the test itself has set `done`. The `done` of a built-in workload is meant only for applications. */
export function declaresDone({ done }: Workload): boolean {
  return done !== undefined && !(MARK in done);
}

/**
 * Whether the workload has a `done` that describes its writes. The `done` that it has copied from a built-in workload
 * does so only while it also keeps that workload's generator or checker.
 */
export function hasDone(workload: Workload): boolean {
  if (workload.done === undefined) return false;
  const mark = Reflect.get(workload.done, MARK) as Mark | undefined;
  if (mark === undefined || mark.generator === workload.generator) return true;
  return checksOf(workload).includes(mark.checks[0]);
}

/**
 * Whether the test itself has set `refusals`. Those that it has inherited from a built-in workload say nothing about
 * the functions of its own generator.
 */
export function declaresRefusals(workload: Workload): boolean {
  return workload.refusals !== undefined && workload.refusals !== markOf(workload)?.refusals;
}

/** Whether the test has written the final operations, and has not taken them from a built-in workload. */
export function hasOwnFinal({ final }: Workload): boolean {
  return final !== undefined && !(MARK in final);
}

/** The final operations that were made together with the workload's checkers. */
export function builtInFinal(workload: Workload): Workload['final'] {
  return markOf(workload)?.final;
}
