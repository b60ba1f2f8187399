import { FAULTS } from '../nemesis/faults/index.ts';
import { FAULT_GROUPS, FAULT_KINDS } from '../nemesis/schedule.ts';
import { nearestName } from '../../util/unknown-names.ts';
import type { Results } from './results.ts';

/** The minimum of faults and operations that makes a run conclusive. */
export interface RunRequirements {
  /** Kinds of faults, or groups of them, each of which must have taken effect. `clock` is met by `clock-jump`, too. */
  readonly nemeses: readonly string[];
  /** This many operations must have succeeded, and at least one. */
  readonly minOperations: number;
}

type Windows = Results['faults']['windows'];

/** The nemesis `operators` records its work under these kinds, and reports by itself what it left undone. */
const OPERATOR_TASKS = ['replace', 'access', 'certificates', 'backup'];

/**
 * Why a run without anomalies is still inconclusive: a cluster that felt no fault, or was hardly used, may
 * have any bug. Empty if the run is conclusive.
 */
export function findInconclusiveReasons(
  {
    operations,
    faults,
    reigns: leaderTerms,
    elections,
  }: Pick<Results, 'operations' | 'faults' | 'reigns' | 'elections'>,
  { nemeses, minOperations }: RunRequirements,
  mostCommonError: (f: string) => string | undefined,
): string[] {
  const reasons: string[] = [];
  // Watch polls succeed even if the cluster makes no progress.
  const succeeded = operations.ok - (operations.byFunction['watch']?.ok ?? 0);
  if (succeeded === 0) reasons.push('no operation succeeded');
  else if (succeeded < minOperations)
    reasons.push(
      `only ${succeeded} operations succeeded, at least ${minOperations} are needed; if the system is that slow, lower --rate or --min-operations`,
    );
  for (const [f, { ok, fail, info }] of Object.entries(operations.byFunction)) {
    if (ok > 0) continue;
    const error = mostCommonError(f);
    reasons.push(
      `${f} never succeeded in ${fail + info} attempts${error === undefined ? '' : `; most often: ${error}`}`,
    );
  }
  if (nemeses.length > 0 && faults.installed === 0)
    reasons.push('no fault had a visible effect, so the cluster was not tested');
  const required = new Set(
    nemeses.flatMap((name): readonly string[] => (name === 'membership' ? FAULT_GROUPS.membership : [name])),
  );
  for (const name of required) {
    const why = whyNoEffect(name, faults.windows, required);
    if (why !== undefined) reasons.push(`the requested fault ${name} never took effect: ${why}`);
  }
  const partitions = faults.windows.filter(
    ({ kind, status }) => /partition/.test(kind) && status !== 'skipped',
  );
  if (partitions.length > 0 && partitions.every(({ measured }) => measured?.['goesPast'] === true))
    reasons.push(
      partitions.every(({ measured }) => measured?.['noTraffic'] === true)
        ? 'the nodes communicated around the blocked links or not at all, so there was no partition; if they never talk to each other, leave out the partitions'
        : 'the nodes communicated around the blocked links, so there was no partition',
    );
  else {
    // The partitions before it were recorded as installed, but the same path may have led round them.
    const bypassed = partitions.find(({ measured }) => measured?.['bypassed'] === true);
    if (bypassed !== undefined)
      reasons.push(`no partition counts, since ${bypassed.reason ?? 'one was bypassed'}`);
  }
  for (const { nodes, measured } of faults.windows)
    if (measured?.['leadsAsBefore'] === true)
      reasons.push(
        `the partitioned leader ${nodes.join(', ')} kept leading, so the partitions had no effect`,
      );
  const changes = Math.max(elections, leaderTerms.length);
  if (changes < 2 && faults.windows.some((fault) => needsElection(fault, faults.windows)))
    reasons.push('the leader was partitioned away, but no other leader was elected');
  return reasons;
}

/** Whether a fault took the leader away for so long that another one must have been elected. */
function needsElection(fault: Windows[number], windows: Windows): boolean {
  const { kind, status, measured = {}, from, to } = fault;
  // A fault that is a value, and so has `undoMs`, brings its own evidence; for a custom nemesis only the name tells.
  const hitsLeader = 'undoMs' in measured ? kind === 'partition-leader' : kind.includes('leader');
  // A system without failover keeps its primary, however well that is cut off.
  if (!hitsLeader || status !== 'installed' || measured['keepsRole'] === true || 'successor' in measured)
    return false;
  // Another fault may have left the other nodes without a majority.
  return !windows.some(
    (other) =>
      other !== fault &&
      other.status !== 'skipped' &&
      other.from < (to ?? Infinity) &&
      from < (other.to ?? Infinity),
  );
}

/** Undefined if a fault of that name took effect. */
function whyNoEffect(name: string, windows: Windows, required: ReadonlySet<string>): string | undefined {
  const attempts = windows.filter(({ kind }) => isOfName(kind, name, required));
  if (attempts.some(({ status }) => status === 'installed')) return undefined;
  if (attempts.length > 0)
    return [...new Set(attempts.map(({ reason, status }) => reason ?? status))].join('; ');
  const recorded = windows.map(({ kind }) => kind);
  const builtIn = FAULTS.map(({ fault }) => fault.name);
  if (builtIn.includes(name)) return 'it was never injected';
  const nearest = nearestName(name, [...recorded, ...builtIn]);
  return `no fault of this kind was recorded (the nearest known one is ${JSON.stringify(nearest)})`;
}

function isOfName(kind: string, name: string, required: ReadonlySet<string>): boolean {
  if (kind === name || (name === 'operators' && OPERATOR_TASKS.includes(kind))) return true;
  // `partition-one-way` is a kind of its own, not a case of `partition-one`; so is any kind that is required itself.
  const areBuiltIn = [kind, name].every((each) => FAULT_KINDS.some((known) => known === each));
  return !areBuiltIn && !required.has(kind) && kind.startsWith(`${name}-`);
}
