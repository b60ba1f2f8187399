import { dirname } from 'node:path';

import { printable } from '../../../errors.ts';
import { ownCommand } from '../../../util/own-command.ts';
import { quoteForShell } from '../../../util/shell-words.ts';
import { formatDuration } from '../../../util/temporal.ts';
import { INSTALL_LIBFAKETIME } from '../../environment/controls/clock/faketime.ts';
import { hasEffect } from '../../history/fault-record.ts';
import { hasReason } from '../../history/reason.ts';
import { startOfInjection } from '../../history/start-of-injection.ts';
import { firstFew } from '../../report/finished-run.ts';
import { describeCounts, hasWrongAnswer, INVARIANTS } from '../../verdict/all-checks.ts';
import { assumedIn, describeIsolation, explainReasons } from '../../verdict/describe-findings.ts';
import { describeData, describeFigures, describeLimits, feltRecoveries } from '../../verdict/figures.ts';
import type { CheckReport, ExperimentRecord, Results } from '../../verdict/results.ts';
import { describeCrash, quoteCrash } from '../../verdict/rules/crashes.ts';
import { listLeaders } from '../../verdict/timeline.ts';
import { formatMegabytes } from './memory-monitor.ts';
import { LONG_RUN_SECONDS } from './progress.ts';

type Windows = Results['faults']['windows'];

/**
 * Longer lists are truncated or summarized, so that the summary fits on a screen. The report has the complete lists.
 */
const MAX_ITEMS = 3;
const LABEL_WIDTH = 12;

/** A human-readable summary of a run. */
export function summarize(experiment: ExperimentRecord, results: Results, report: string): string {
  const lines = [
    '',
    `${results.verdict.toUpperCase()}: ${verdictSentence(experiment, results)}`,
    ...reasons(results),
    ...listAssumptions(results),
    ...(results.remarks ?? []).map((remark) => `  ! ${remark}`),
    ...crashes(results),
    ...exits(results),
    ...(hasDoneNothing(results) ? [] : describeWork(experiment, results)),
    `Seed:       ${experiment.seed}`,
    ...(experiment.command === undefined ? [] : [`Run again:  ${ownCommand(experiment.command)}`]),
    ...withoutAids(experiment, results),
    ...shrinkCommand(experiment, results, report),
    `Report:     ${report}`,
    '',
  ];
  return printable(lines.join('\n'));
}

/** Whether the run failed or was interrupted before its first operation, so that it has no figures worth showing. */
function hasDoneNothing({ operations: { ok, fail, info }, faults, causes }: Results): boolean {
  const hasEnded = hasReason(causes, 'run_failed') || hasReason(causes, 'interrupted');
  return hasEnded && ok + fail + info + faults.windows.length === 0;
}

function describeWork(experiment: ExperimentRecord, results: Results): string[] {
  const { operations, faults } = results;
  return [
    `Operations: ${operations.ok} ok, ${operations.fail} failed, ${operations.info} unknown${byFunction(results)}`,
    ...describeFigures(results).flatMap(([label, text]) => labelled(label, [text])),
    ...labelled('Checked', checked(results)),
    ...results.checks.flatMap((check) => isolation(check, results)),
    ...firstViolation(experiment, results),
    ...leaders(experiment, results),
    `Faults:     ${faults.installed} installed${kinds(faults.windows, 'installed')}, ${faults.skipped} skipped, ${faults.indeterminate} indeterminate${kinds(faults.windows, 'indeterminate')}`,
    ...firstFew(withoutEffect(faults.windows), MAX_ITEMS - 1).map((line) => `  - ${line}`),
    ...survival(results),
    ...exposure(experiment, results),
    ...recoveries(results),
    ...memory(experiment, results),
  ];
}

/** Two lines for each assumption: what was assumed, and the declaration that removes it. */
function listAssumptions(results: Results): string[] {
  return assumedIn(results).flatMap(({ message, remedy }) => labelled('Assumed', [message, remedy]));
}

/** Advises how to run the test without the runner's aids. The faults of the group `single` need neither aid. */
function withoutAids({ aids, command }: ExperimentRecord, results: Results): string[] {
  const hasEvidence = results.assumptions?.some(({ code }) => code === 'without_aid') === true;
  if (aids === undefined || hasEvidence || !mayBeDueToAids(results)) return [];
  const isOurs = command?.startsWith('seaworthy-chaos run') === true;
  const untested = aids.map((aid) => (aid === 'disk' ? 'power losses' : 'clock faults')).join(', ');
  return labelled('Aids', [
    `the nodes had the runner's ${aids.join(' and ')}; to see whether the system also fails without ${aids.length === 1 ? 'it' : 'them'}:`,
    isOurs ? ownCommand(`${command} --nemesis single`) : "give the test `nemesis: ['single']`",
    `such a run leaves ${untested} and the other harsh faults untested, so it cannot find bugs that need those faults`,
  ]);
}

/** If a fault explains the failure equally well, advice to run with fewer faults would only hide the bug. */
function mayBeDueToAids(results: Results): boolean {
  const { causes = [], faults, firstViolationSeconds = Infinity, faultsBeforeViolation = [] } = results;
  if (!causes.some(({ code }) => ['violation', 'too_few_operations', 'not_recovered'].includes(code)))
    return false;
  const last = faults.windows.findLast(
    (fault) => fault.status !== 'skipped' && startOfInjection(fault) <= firstViolationSeconds * 1e9,
  );
  if (hasWrongAnswer(results)) return last === undefined && faultsBeforeViolation.length === 0;
  return last === undefined || !(hasEffect(last, 'loses-unsynced-data') || hasEffect(last, 'moves-clocks'));
}

/**
 * The command that shrinks this run. A run that was started by a program does not know its test file, so the command
 * then has a placeholder for it.
 */
function shrinkCommand(
  { command }: ExperimentRecord,
  { verdict, faults }: Results,
  report: string,
): string[] {
  if (verdict !== 'invalid' || faults.windows.length === 0) return [];
  const test = command === undefined ? ' --test FILE' : '';
  return [`Shrink:     ${ownCommand('seaworthy-chaos shrink')} ${quoteForShell(dirname(report))}${test}`];
}

function labelled(label: string, lines: readonly string[]): string[] {
  return lines.map((line, at) => (at === 0 ? `${label}:` : '').padEnd(LABEL_WIDTH) + line);
}

/** Only the first cycle is shown with its edges. */
function reasons(results: Results): string[] {
  const findings = explainReasons(fewReasons(results), results.checks);
  const explained = findings.find(({ details }) => details.length > 0);
  return findings.flatMap((finding) => [
    `  - ${finding.line}`,
    ...(finding === explained ? finding.details : []).map((detail) => `      ${detail}`),
  ]);
}

/**
 * Lists the isolation levels that hold and the anomalies that are allowed. One allowed anomaly is shown as an example,
 * unless there are violations to show.
 */
function isolation(check: CheckReport, { verdict }: Results): string[] {
  const { allowed = [] } = check;
  const [example] = verdict === 'invalid' ? [] : allowed;
  const names = allowed
    .filter((one) => one !== example)
    .map(({ name, type = '', sentence }) =>
      // A level may forbid an anomaly, but allow its variant that depends on real-time or process order.
      /-(realtime|process)$/.test(type) ? type : (name ?? sentence),
    );
  const findings = describeIsolation({ ...check, allowed: example === undefined ? [] : [example] });
  return [
    ...findings.flatMap(({ label, line, details }) =>
      labelled(label, [line, ...details.map((one) => `  ${one}`)]),
    ),
    ...labelled('Allowed', names.length === 0 ? [] : [[...new Set(names)].join(', ')]),
  ];
}

/** Picks the first reasons of each check, so that a check with many violations does not hide the other checks. */
function fewReasons({ verdict, reasons: all }: Results): string[] {
  if (verdict !== 'invalid') return firstFew(all, 2 * MAX_ITEMS);
  const checkOf = (reason: string): string => reason.split(':', 1)[0] as string;
  const firsts = all.filter((one, at) => all.findIndex((other) => checkOf(other) === checkOf(one)) === at);
  const shown = new Set([...new Set([...firsts, ...all])].slice(0, MAX_ITEMS + 1));
  const more = all.length - shown.size;
  return [
    ...new Set(all.filter((one) => shown.has(one))),
    ...(more > 0 ? [`and ${more} more in results.json`] : []),
  ];
}

/** Every crash is counted; the first is shown with its error. */
function crashes({ crashes: all = [] }: Results): string[] {
  const first = all.find(({ isAtStart }) => !isAtStart) ?? all[0];
  if (first === undefined) return [];
  const nodes = [...new Set(all.map(({ node }) => node))].join(', ');
  const head = all.length === 1 ? describeCrash(first) : `${all.length} on ${nodes}; ${describeCrash(first)}`;
  return labelled('Crashes', [head, ...quoteCrash(first).map((line) => `| ${line}`)]);
}

/** One line for each service, with its last exit. */
function exits({ exits: all = [] }: Results): string[] {
  const lines = [...new Map(all.map((exit) => [exit.node, exit])).values()].map((last) => {
    const earlier = all.filter(({ node }) => node === last.node).length - 1;
    return `${describeCrash(last)}${earlier === 0 ? '' : `, and ${earlier === 1 ? 'once' : `${earlier} times`} before`}`;
  });
  return labelled('Exits', lines);
}

function checked(results: Results): string[] {
  const { checks, rules = [] } = results;
  // The line on elections has the verdict of the invariants.
  const lines = checks.filter(({ name }) => name !== INVARIANTS).map(describeCheck);
  const byVerdict = (['invalid', 'unknown', 'valid'] as const).flatMap((verdict) => {
    const names = rules.filter((rule) => rule.verdict === verdict).map(nameOfRule);
    return names.length === 0 ? [] : [`${names.join(', ')}: ${verdict}`];
  });
  return byVerdict.length === 0 ? lines : [...lines, byVerdict.join('; ')];
}

function nameOfRule(rule: CheckReport): string {
  return rule.name === 'durability' ? `durability (${describeCounts(rule)})` : rule.name;
}

function describeCheck(check: CheckReport): string {
  const { name, model, verdict, counts, milliseconds } = check;
  const took = milliseconds === undefined ? '' : ` in ${formatDuration(milliseconds)}`;
  if (model !== undefined)
    return `${counts?.['operations'] ?? 0} operations against the model "${model}"${took}: ${verdict}`;
  const figures = describeCounts(check);
  return `${name}${figures === '' ? '' : ` (${figures})`}${took}: ${verdict}`;
}

function firstViolation(
  { stoppedAtSeconds }: ExperimentRecord,
  { firstViolationSeconds }: Results,
): string[] {
  if (firstViolationSeconds === undefined) return [];
  // A lost write may become visible long after it was made.
  const when = (seconds: number): string =>
    seconds - firstViolationSeconds < 10 ? 'soon afterwards' : `at ${formatDuration(seconds * 1000)}`;
  const stopped = stoppedAtSeconds === undefined ? '' : `; the run was stopped ${when(stoppedAtSeconds)}`;
  return labelled('Violation', [
    `the first one concerns an event ${formatDuration(firstViolationSeconds * 1000)} into the run${stopped}`,
    ...(stopped === ''
      ? []
      : ['the checks cover only what was read before the run stopped, so there may be more violations']),
  ]);
}

function leaders({ hasLeader, hasRaftLogs }: ExperimentRecord, results: Results): string[] {
  const { elections, terms, checks, reigns: leaderTerms } = results;
  const invariants = checks.findLast(({ name }) => name === INVARIANTS)?.verdict ?? 'unknown';
  if (hasRaftLogs !== false)
    return [`Elections:  ${elections}, the last in term ${terms}; invariants of Raft: ${invariants}`];
  const isGuess = leaderTerms.some((term) => term.isGuess);
  if ((hasLeader === false && !isGuess) || leaderTerms.length === 0) return [];
  const names = listLeaders(leaderTerms);
  return [
    `Leaders:    ${names.length > 2 * MAX_ITEMS ? `${names.length - 1} changes` : names.join(', then ')}${isGuess ? ' (guessed from the messages between the nodes)' : ''}`,
  ];
}

function survival(results: Results): string[] {
  const { survival: classes = [] } = results;
  const width = Math.max(...classes.map(({ name }) => name.length));
  const lines = classes.map(({ name, data, ok, operations }) => {
    const share =
      operations === 0 ? 'no operations' : `${Math.floor((100 * ok) / operations)} % of operations ok`;
    return `${name.padEnd(width)}  data ${describeData(data, results)}, ${share}`;
  });
  return labelled('Under', lines);
}

function exposure(experiment: ExperimentRecord, results: Results): string[] {
  const leftOut = experiment.leftOut?.filter(({ neverApplies }) => neverApplies !== true) ?? [];
  const { exercised = [], notExercised = [] } = results.exposure ?? {};
  const kinds =
    leftOut.length > MAX_ITEMS
      ? [`${leftOut.length} kinds of faults, which the report lists`]
      : leftOut.map(({ kind }) => kind);
  const remedies = new Set(
    leftOut.map(({ reason }) => reason).filter((reason) => reason.includes(INSTALL_LIBFAKETIME)),
  );
  const untested = [
    ...notExercised,
    ...(kinds.length === 0 ? [] : [`left out ${kinds.join(', ')}`]),
    ...remedies,
  ];
  if (results.exposure === undefined && untested.length === 0) return [];
  return [
    ...(results.exposure === undefined ? [] : [`Exercised:  ${exercised.join('; ') || 'only operations'}`]),
    ...labelled('Untested', untested.length === 0 ? [unreached(experiment, results)] : untested),
  ];
}

/** What is untested if no goal was missed and no fault was skipped. */
function unreached({ stoppedAtSeconds }: ExperimentRecord, { causes = [] }: Results): string {
  const mayHaveEndedEarly =
    stoppedAtSeconds !== undefined ||
    causes.some(({ code }) => ['interrupted', 'not_recovered', 'run_failed'].includes(code));
  return mayHaveEndedEarly ? 'any faults that the run did not reach' : 'nothing that the run planned';
}

function memory({ timeLimitSeconds }: ExperimentRecord, { memory: use }: Results): string[] {
  if (use === undefined || timeLimitSeconds < LONG_RUN_SECONDS) return [];
  return [`Memory:     at most ${formatMegabytes(use.peakRssBytes)} in the runner while the nodes ran`];
}

function verdictSentence({ system }: ExperimentRecord, results: Results): string {
  const except = describeLimits(results);
  switch (results.verdict) {
    case 'valid':
      return `no violation found in ${system}${except}.`;
    case 'invalid':
      return `${system} violated its guarantees${except}.`;
    case 'unknown':
      return `this run is inconclusive${except}.`;
  }
}

function byFunction({ operations }: Results): string {
  const parts = Object.entries(operations.byFunction).map(
    ([f, { ok, fail, info }]) => `${f} ${ok}/${fail}/${info}`,
  );
  return parts.length === 0 || parts.length > MAX_ITEMS ? '' : ` (${parts.join(', ')})`;
}

function kinds(windows: Windows, status: 'installed' | 'indeterminate'): string {
  const counts = new Map<string, number>();
  for (const fault of windows)
    if (fault.status === status) counts.set(fault.kind, (counts.get(fault.kind) ?? 0) + 1);
  if (counts.size > MAX_ITEMS) return ` (${counts.size} kinds)`;
  const parts = [...counts].map(([kind, count]) => (count === 1 ? kind : `${count} ${kind}`));
  return parts.length === 0 ? '' : ` (${parts.join(', ')})`;
}

/** For each kind of fault that never took effect, the reasons why. */
function withoutEffect(windows: Windows): string[] {
  const installed = new Set(windows.filter(({ status }) => status === 'installed').map(({ kind }) => kind));
  const lines = windows
    .filter(({ kind }) => !installed.has(kind))
    .map(({ kind, status, reason = 'no reason given' }) => `${status} ${kind}: ${reason}`);
  return [...new Set(lines)];
}

/** How soon after each fault the system accepted a write. */
function recoveries(results: Results): string[] {
  const all = feltRecoveries(results);
  if (all.length === 0) return [];
  const timeOf = ({ milliseconds }: (typeof all)[number]): string =>
    milliseconds === null ? 'never' : formatDuration(milliseconds);
  const describe = (one: (typeof all)[number]): string => `after ${one.kind}: ${timeOf(one)}`;
  // Accepted writes do not prove a full recovery, because a worker or a single node may still be stuck.
  const meaning =
    results.verdict === 'valid' || all.every(({ milliseconds }) => milliseconds === null)
      ? ''
      : ' (these times show only when writes resumed)';
  if (all.length <= MAX_ITEMS) return [`Recovery:   ${all.map(describe).join('; ')}${meaning}`];
  const sorted = all.toSorted(
    (a, b) => (a.milliseconds ?? Number.MAX_VALUE) - (b.milliseconds ?? Number.MAX_VALUE),
  );
  const [median, slowest] = [sorted[sorted.length >> 1], sorted.at(-1)] as [
    (typeof all)[number],
    (typeof all)[number],
  ];
  return [`Recovery:   median ${timeOf(median)}; slowest ${describe(slowest)}${meaning}`];
}
