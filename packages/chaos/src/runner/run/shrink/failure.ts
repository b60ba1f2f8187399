// What the results of an invalid run tell about its cause.
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { z } from 'zod';

import { ChaosError, messageOf } from '../../../errors.ts';
import { findError } from '../../environment/process/exits/find-error.ts';
import { upgradeResults } from '../../history/upgrade.ts';
import type { FaultPlan, ScheduledFault } from '../../nemesis/interface/fault-plan.ts';
import type { Target } from '../../nemesis/interface/fault.ts';
import { readFaultPlan } from '../storing/read-fault-plan.ts';
import type { RunFolder } from '../storing/run-folder.ts';

const report = z.object({ verdict: z.string() });
const named = report.extend({
  name: z.string(),
  violations: z.array(z.object({ name: z.string().optional() })).catch([]),
});

/** A caller of `shrinkFaults` may pass on only the verdict. */
const resultsSchema = report.extend({
  checks: z.array(named).default([]),
  rules: z.array(named).default([]),
  crashes: z.array(z.object({ isAtStart: z.boolean(), log: z.array(z.string()) })).default([]),
  firstViolationSeconds: z.number().optional(),
  faultsBeforeViolation: z.array(z.string()).default([]),
  reigns: z.array(z.object({ node: z.string(), from: z.number() })).default([]),
  faults: z
    .object({
      windows: z.array(
        z.object({
          id: z.string(),
          status: z.string(),
          nodes: z.array(z.string()).default([]),
          from: z.number().default(0),
          to: z.number().nullable().default(null),
        }),
      ),
    })
    .optional(),
});

type Results = z.infer<typeof resultsSchema>;
type Window = NonNullable<Results['faults']>['windows'][number];

/** A fault of a plan, as a run played it. */
export interface PlayedFault extends ScheduledFault {
  readonly lastedMs: number;
}

export interface Failure {
  /** The names of the checks that found a violation. Each assertion that failed is a kind of its own. */
  readonly kinds: readonly string[];
  /**
   * The errors of the run's crashes and their locations in the program, without the numbers that differ from run to
   * run.
   */
  readonly errors: readonly string[];
  /** In seconds since the start of the run. */
  readonly seconds: number | undefined;
  /**
   * The faults that were injected, with the likeliest cause first. A repeated fault is listed once, under the id of its
   * first injection.
   */
  readonly suspects: readonly PlayedFault[];
  /** How many repetitions of the plan's faults the run had begun. */
  readonly times: number;
}

/** Throws `bad_arguments` for a run that is not invalid, or has no plan. */
export async function readFailedRun(
  folder: RunFolder,
): Promise<{ readonly plan: FaultPlan; readonly failure: Failure }> {
  let results: Results;
  try {
    results = resultsSchema.parse(upgradeResults(JSON.parse(await readFile(folder.file('results'), 'utf8'))));
  } catch (cause) {
    const latest = join(folder.path, 'latest');
    const why = existsSync(latest) ? `name one of its runs, such as ${latest}` : messageOf(cause);
    throw new ChaosError('bad_run_folder', `${folder.path} has no results: ${why}`, { cause });
  }
  if (results.verdict !== 'invalid')
    throw new ChaosError(
      'bad_arguments',
      `only an invalid run can be shrunk; ${folder.path} is ${results.verdict}`,
    );
  if (!existsSync(folder.file('plan')))
    throw new ChaosError(
      'bad_arguments',
      `${folder.path} has no plan to shrink: it ended before its faults were planned, or its nemesis makes no plan`,
    );
  const plan = await readFaultPlan(folder.path);
  return { plan, failure: toFailure(results, plan.faults) };
}

/** `faults` lists the faults of the run's plan, each only once. */
export function toFailure(given: object, faults: FaultPlan['faults']): Failure {
  const results = resultsSchema.parse(given);
  const { checks, rules, firstViolationSeconds: seconds } = results;
  const reports = [...checks, ...rules];
  const windows =
    results.faults?.windows.filter(({ status }) => status !== 'skipped') ??
    faults.map(({ id }): Window => ({ id, status: 'installed', nodes: [], from: 0, to: null }));
  const suspects = new Map<string, PlayedFault>();
  for (const window of byLikelihood(windows, results)) {
    const fault = originOf(window.id, faults);
    if (fault === undefined || suspects.has(fault.id)) continue;
    const lastedMs = Math.max(fault.stopMs - fault.startMs, ((window.to ?? 0) - window.from) / 1e6);
    suspects.set(fault.id, { ...fault, action: aimedAsIn(window, fault, results), lastedMs });
  }
  return {
    kinds: reports.filter(({ verdict }) => verdict === 'invalid').flatMap(kindsOf),
    errors: results.crashes.flatMap(({ isAtStart, log }) => (isAtStart ? [] : errorsOf(log))),
    seconds,
    suspects: [...suspects.values()],
    times: Math.max(1, ...windows.map(({ id }) => Number(/#(\d+)/.exec(id)?.[1] ?? 1))),
  };
}

function kindsOf({ name, violations }: z.infer<typeof named>): string[] {
  if (name !== 'assertions') return [name];
  return [...new Set(violations.map((one) => `the assertion ${one.name}`))];
}

function errorsOf(log: readonly string[]): string[] {
  const lines = findError(log)?.core.map((at) => log[at] as string) ?? [];
  return lines.map((line) => line.replaceAll(/(\.[a-z]+:\d+|line \d+)|0x[\da-f]+|\d+/gi, '$1'));
}

/**
 * Whether two failures are of the same kind. A crash with a different error is a different bug. If the kind of either
 * failure is unknown, they count as the same.
 */
export function isSameKind(found: Failure, wanted: Failure): boolean {
  const isSameError =
    wanted.errors.length === 0 || found.errors.some((error) => wanted.errors.includes(error));
  return (
    [found, wanted].some(({ kinds }) => kinds.length === 0) ||
    found.kinds.some((kind) => wanted.kinds.includes(kind) && (kind !== 'crashes' || isSameError))
  );
}

/** The second attempt of the fault `f3` is `f3.2`, and its repetition in a plan is `f3#2`. */
function originOf(id: string, faults: FaultPlan['faults']): ScheduledFault | undefined {
  const planned = id.replace(/\.\d+$/, '');
  return [id, planned, planned.replace(/#\d+$/, '')]
    .map((wanted) => faults.find((fault) => fault.id === wanted))
    .find((fault) => fault !== undefined);
}

/**
 * Sorts faults by how likely they are to be the cause. Faults that were active at the violation come first. Next come
 * faults that the verdict names, such as the faults between a write and the read that lacks it. The other faults follow
 * in order of their distance from these.
 */
function byLikelihood(windows: readonly Window[], results: Results): Window[] {
  const time = (results.firstViolationSeconds ?? Infinity) * 1e9;
  const named = windows.filter(({ id }) => results.faultsBeforeViolation.includes(id));
  const begun = windows.filter(({ from }) => from <= time);
  const inForce = begun.filter(({ to }) => time < Infinity && (to ?? Infinity) >= time);
  const last = windows.indexOf(named.at(-1) ?? begun.at(-1) ?? (windows[0] as Window));
  const ends = [...named.slice(-1), ...named.slice(0, 1)];
  // A fault that came after the violation became visible is seldom its cause, so its distance counts double.
  const distance = (window: Window): number => {
    const after = windows.indexOf(window) - last;
    return after > 0 ? 2 * after : -after;
  };
  return [
    ...new Set([...inForce.toReversed(), ...ends, ...windows.toSorted((a, b) => distance(a) - distance(b))]),
  ];
}

/**
 * A different node may lead in a new cluster. So a fault that happened to affect the leader must now target the leader,
 * and likewise for a follower.
 */
function aimedAsIn(
  { nodes, from }: Window,
  { action }: ScheduledFault,
  { reigns }: Results,
): ScheduledFault['action'] {
  const { target } = action as { readonly target?: Target };
  const leader = reigns.findLast((reign) => reign.from <= from)?.node;
  const [node] = nodes;
  if (target?.prefer !== 'anybody' || nodes.length !== 1 || leader === undefined) return action;
  const aimed = { ...action, target: { ...target, node, prefer: node === leader ? 'leader' : 'follower' } };
  return aimed;
}
