// A run in which a named fault never takes effect cannot be valid. The runner therefore refuses such a run as soon as it
// knows of the obstacle: from the outline of the system, from the environment before its start, or from the running
// nodes.
import { ChaosError } from '../../../errors.ts';
import { byReason } from '../../history/by-reason.ts';
import { FAULTS } from '../faults/index.ts';
import { whyNoLeader } from '../faults/network/partition-leader.ts';
import type { LeftOutFault } from '../interface/fault-plan.ts';
import type { Fault } from '../interface/fault.ts';
import type { Outline } from '../interface/nemesis.ts';
import { listLeftOut } from './fit-plan.ts';
import type { PlannerOptions } from './planner.ts';
import { findLateKinds } from './schedule.ts';
import type { FaultSelection } from './select-faults.ts';

/** The kinds that the test asks for and that are left out. A listed group counts only if all its kinds are left out. */
function namedAmong({ named, groups }: FaultSelection, leftOut: readonly LeftOutFault[]): LeftOutFault[] {
  const isLeftOut = ({ name }: Fault): boolean => leftOut.some(({ kind }) => kind === name);
  const wanted = [...named, ...groups.filter((group) => group.every(isLeftOut)).flat()];
  return leftOut.filter(({ kind }) => wanted.some(({ name }) => name === kind));
}

/** Throws `bad_arguments` if the test asks for one of the faults that are left out. */
export function refuseLeftOut(selection: FaultSelection, leftOut: readonly LeftOutFault[]): void {
  const missing = namedAmong(selection, leftOut);
  if (missing.length === 0) return;
  const lines = byReason(missing).map(({ kinds, reason }) => `nemesis: cannot inject ${kinds}: ${reason}.`);
  throw new ChaosError('bad_arguments', [...lines, adviceWithout(selection, missing)].join('\n'));
}

function adviceWithout({ listed, groups }: FaultSelection, missing: readonly LeftOutFault[]): string {
  const isMissing = (name: string): boolean => missing.some(({ kind }) => kind === name);
  const rest = listed.filter((one, at) => {
    const group = groups[at] ?? [];
    if (group.length > 0) return !group.every(({ name }) => isMissing(name));
    return !isMissing(typeof one === 'string' ? one : one.name);
  });
  if (rest.length === 0) return 'Name other faults, or leave `nemesis` out to get the faults that fit.';
  if (!rest.every((one) => typeof one === 'string'))
    return 'To run the other faults, remove these from `nemesis`.';
  return `To run the other faults, write:\n  nemesis: [${rest.map((name) => `'${name}'`).join(', ')}],`;
}

/** Throws `bad_arguments` if the faults that the test asks for do not fit the outline or the time limit. */
export function refuseUnfit(selection: FaultSelection, outline: Outline, options: PlannerOptions): void {
  const tooFewNodes = listLeftOut(selection.faults, options, [], '');
  const unfit = [
    ...tooFewNodes,
    ...selection.faults.flatMap((fault): LeftOutFault[] => {
      const reason = tooFewNodes.some(({ kind }) => kind === fault.name)
        ? undefined
        : obstacleOf(fault, outline);
      return reason === undefined ? [] : [{ kind: fault.name, reason }];
    }),
  ];
  refuseLeftOut(selection, unfit);
  if (options.policy.choosesDuration || selection.named.length + selection.groups.flat().length === 0) return;
  // Only the times matter here, and a fault's `plan` may rely on running nodes.
  const blanks = new Map(selection.faults.map((fault) => [fault, { ...fault, plan: () => ({}) }]));
  const blanksOf = (faults: readonly Fault[]): Fault[] =>
    faults
      .filter(({ name }) => !unfit.some(({ kind }) => kind === name))
      .flatMap((one) => blanks.get(one) ?? []);
  const late = findLateKinds(blanksOf(selection.faults), { ...options, named: options.named.map(blanksOf) });
  const lacking = namedAmong(selection, [...unfit, ...late.kinds.map((kind) => ({ kind, reason: '' }))]);
  const kinds = late.kinds.filter((name) => lacking.some(({ kind }) => kind === name));
  if (kinds.length === 0) return;
  const seconds = Math.ceil(late.neededMs / 1000);
  throw new ChaosError(
    'bad_arguments',
    `timeLimit: ${options.durationMs / 1000} s leave no time for ${kinds.join(', ')}. Name fewer faults, pass --time-limit ${seconds}, or write:\n  timeLimit: ${seconds},`,
  );
}

/** Why no environment of this outline supports a built-in fault. The fault's own `unsupported` knows further reasons. */
function obstacleOf(fault: Fault, { name, system }: Outline): string | undefined {
  if (!FAULTS.some((one) => one.fault === fault)) return undefined;
  if (name === 'compose' && (fault.facilities?.includes('clock') === true || fault.name === 'clock-shift'))
    return 'the clocks of a compose service cannot be set from outside';
  if (name === undefined && (fault.name === 'dns-failure' || fault.name === 'new-address'))
    return 'it needs the services of a compose file';
  if (fault.effects?.includes('changes-members') === true && system.members === undefined)
    return `${system.name} cannot change its members, as it has no \`members\``;
  return fault.name === 'partition-leader' ? whyNoLeader(system) : undefined;
}
