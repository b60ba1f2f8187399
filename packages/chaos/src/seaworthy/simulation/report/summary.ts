import { relative } from 'node:path';

import { count, describeFault } from '../../../simulator/engine/describe.ts';
import { PHASES } from '../../../simulator/engine/world/phase.ts';
import { formatDuration } from '../../../util/temporal.ts';
import type { SeedsResults, FailureReport } from '../run-seeds.ts';
import { EXERCISED, EXERCISED_NAMES, type SeedNote } from '../tally.ts';
import { describeWorld, scheduleOf } from './describe.ts';
import { ownCommand } from '../../../util/own-command.ts';

/** How many failures, inconclusive or crashed seeds, and faults are printed in detail. */
const MAX_FAILURES_SHOWN = 10;
const MAX_NOTES_SHOWN = 5;
const MAX_FAULTS_SHOWN = 12;

export interface SummaryOptions {
  /** The flags, besides `--seeds`, that reproduce a seed's plan. Null if the plan cannot be reproduced from a seed. */
  readonly flags: string | null;
  /** The folder that printed paths are relative to. */
  readonly from: string;
  readonly folder: string | null;
}

/** The human-readable summary that is printed after the runs. */
export function summarizeSeeds(results: SeedsResults, options: SummaryOptions): string {
  const { failures, unknown, crashed, interrupted, done, total } = results;
  return [
    '',
    ...exercisedTable(results),
    '',
    ...faultPhaseTable(results),
    ...failures.slice(0, MAX_FAILURES_SHOWN).flatMap((failure) => [...formatFailure(failure, options), '']),
    ...others(failures.slice(MAX_FAILURES_SHOWN)),
    ...formatNotes('crashed', crashed, (seed) => replayOf(seed, options)),
    ...formatNotes('unknown', unknown),
    ...(interrupted ? [`Interrupted after ${done} of ${total} seeds.`] : []),
    `${results.verdict.toUpperCase()}: ${counts(results)}`,
    `${count(done, 'seed')} in ${formatDuration(results.wallMs)} (${results.seedsPerSecond.toFixed(1)}/s, ${count(results.workers, 'worker')}), ${formatDuration(results.virtualMs)} of virtual time, ${grouped(results.steps)} steps`,
    `Traces: ${results.digest}`,
    ...(options.folder === null ? [] : [`Kept in ${pathFrom(options, options.folder)}`]),
    '',
  ].join('\n');
}

function counts({ valid, failures, unknown, crashed }: SeedsResults): string {
  return [
    `${valid} valid`,
    `${failures.length} invalid`,
    `${unknown.length} unknown`,
    ...(crashed.length === 0 ? [] : [`${crashed.length} crashed`]),
  ].join(', ');
}

function exercisedTable({ exercised, runsWith, done }: SeedsResults): string[] {
  const width = Math.max(...EXERCISED_NAMES.map((name) => EXERCISED[name].length));
  const totals = EXERCISED_NAMES.map((name) => grouped(exercised[name] ?? 0));
  const totalWidth = Math.max(5, ...totals.map((text) => text.length));
  return [
    `${'exercised'.padEnd(width)}  ${'total'.padStart(totalWidth)}  in runs`,
    ...EXERCISED_NAMES.map((name, position) => {
      const share = done === 0 ? '' : ` (${Math.round((100 * (runsWith[name] ?? 0)) / done)} %)`;
      return `${EXERCISED[name].padEnd(width)}  ${(totals[position] ?? '').padStart(totalWidth)}  ${runsWith[name]}${share}`;
    }),
  ];
}

/**
 * A table that shows, for each fault and each phase of the protocol, in how many runs the fault struck during that
 * phase.
 */
function faultPhaseTable({ met }: SeedsResults): string[] {
  const faults = [...new Set(Object.keys(met).map((pair) => pair.split(' × ')[0] ?? ''))].sort();
  if (faults.length === 0) return [];
  const first = 'runs by fault and Raft phase';
  const width = Math.max(first.length, ...faults.map((fault) => fault.length));
  const row = (name: string, cells: readonly string[]): string =>
    `${name.padEnd(width)}  ${cells.map((cell, position) => cell.padStart(PHASES[position]?.length ?? 0)).join('  ')}`;
  return [
    row(first, PHASES),
    ...faults.map((fault) =>
      row(
        fault,
        PHASES.map((phase) => String(met[`${fault} × ${phase}`] ?? '-')),
      ),
    ),
    '',
  ];
}

function formatFailure(failure: FailureReport, options: SummaryOptions): string[] {
  const { seed, violation, plan, shortened, kept } = failure;
  const shown = shortened?.plan ?? plan;
  const schedule = scheduleOf(shown);
  const replays = [
    ...replayOf(seed, options),
    ...(kept === null ? [] : [`--plan ${pathFrom(options, kept.planFile)}`]),
  ];
  const [headline = '', ...details] = violation.message.split('\n');
  return [
    `seed ${seed}: ${violation.property}, after ${(violation.atMs / 1000).toFixed(3)} s`,
    `  ${headline}`,
    ...details.map((line) => `  ${line}`),
    ...(shortened === null
      ? [`  The schedule: ${describeWorld(shown)}`]
      : [
          `  The same property fails, after ${(shortened.violation.atMs / 1000).toFixed(3)} s, in a shorter schedule${shortened.complete ? '' : ' (there may be shorter ones)'}: ${describeWorld(shown)}`,
        ]),
    ...schedule.slice(0, MAX_FAULTS_SHOWN).map((fault) => `    ${describeFault(fault)}`),
    ...(schedule.length > MAX_FAULTS_SHOWN ? [`    and ${schedule.length - MAX_FAULTS_SHOWN} more`] : []),
    ...(typeof kept?.traceFile === 'string' ? [`  Trace:  ${pathFrom(options, kept.traceFile)}`] : []),
    ...(kept?.repeats === false
      ? ['  Repeating the run gave a different trace, so something depends on more than the seed.']
      : []),
    ...replays.map(
      (how, position) =>
        `${position === 0 ? '  Replay:' : '         '} ${ownCommand('seaworthy-chaos run')} --env sim ${how}`,
    ),
  ];
}

function others(failures: readonly FailureReport[]): string[] {
  if (failures.length === 0) return [];
  const listed = failures.map(({ seed, violation }) => `${seed} (${violation.property})`);
  return [`${failures.length} more failures, in seeds ${listed.join(', ')}`, ''];
}

function formatNotes(
  what: 'crashed' | 'unknown',
  list: readonly SeedNote[],
  replay: (seed: number) => string[] = () => [],
): string[] {
  if (list.length === 0) return [];
  const told = list
    .slice(0, MAX_NOTES_SHOWN)
    .flatMap(({ seed, reason }) => [
      `${what} seed ${seed}: ${reason}`,
      ...replay(seed).map((how) => `  Replay: ${ownCommand('seaworthy-chaos run')} --env sim ${how}`),
    ]);
  const more = list.slice(MAX_NOTES_SHOWN).map(({ seed }) => seed);
  return [...told, ...(more.length === 0 ? [] : [`More ${what} seeds: ${more.join(', ')}`]), ''];
}

/** The flags that reproduce a seed's plan. Empty if the plan cannot be reproduced from its seed. */
function replayOf(seed: number, { flags }: SummaryOptions): string[] {
  return flags === null ? [] : [`--seeds ${seed}${flags}`];
}

function pathFrom({ from }: SummaryOptions, path: string): string {
  const short = relative(from, path);
  return short.startsWith('..') || short === '' ? path : short;
}

/** Formats `1234567` as `1,234,567`. */
export function grouped(value: number): string {
  return String(value).replaceAll(/\B(?=(\d{3})+$)/g, ',');
}
