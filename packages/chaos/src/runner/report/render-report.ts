import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { ownCommand } from '../../util/own-command.ts';
import { displayText } from '../history/display-text.ts';
import type { HistoryEvent } from '../history/event.ts';
import { allChecks } from '../verdict/all-checks.ts';
import type { ExperimentRecord, Results } from '../verdict/results.ts';
import type { NodeLog, Overview, ReportData } from './data.ts';
import { encodeOperations } from './encode.ts';
import { fromInjection } from './fault-display.ts';
import { assertInline, contentSecurityPolicy, escapeHtml, escapeJson } from './html.ts';
import { excerptLogs } from './log-excerpts.ts';
import { ownColour } from './own-colour.ts';
import { pageScript, pageStyle } from './page-script.generated.ts';
import { pairHistory, type PairedOperation } from './pair.ts';
import { stopsOf } from './stops.ts';
import { tellViolation, withLastLogLines } from './story.ts';

export interface ReportInput {
  readonly experiment: ExperimentRecord;
  readonly results: Results;
  readonly history: readonly HistoryEvent[];
  /** Where each node's log lies, relative to the report; by default nothing is linked. */
  readonly logs?: readonly NodeLog[];
  /** @internal The logs from which the report quotes. */
  readonly logFiles?: readonly { readonly node: string; readonly file: string }[];
  /** The shell command that runs this again; by default that of the experiment, if it has one. */
  readonly command?: string;
  /** The figures of the whole run, if `history` is only an excerpt. */
  readonly overview?: Overview | undefined;
  /** @internal */
  readonly messages?: ReportData['messages'];
  /** Returns the workload's own description of an operation. */
  readonly describe?: ((operation: PairedOperation) => string) | undefined;
}

/**
 * One self-contained HTML page about a run: its verdict, the evidence for it, and all events on one time axis. The page
 * loads no external resource, and its Content-Security-Policy forbids that. Values from the history are only ever shown
 * as text.
 */
export function renderReport(input: ReportInput): string {
  const { experiment, results } = input;
  const scripts = [
    assertInline(uplotFile('uPlot.iife.min.js'), 'script'),
    assertInline(pageScript, 'script'),
  ];
  const styles = [
    assertInline(uplotFile('uPlot.min.css'), 'style'),
    assertInline(pageStyle + faultStyle(results), 'style'),
  ];
  const title = `${capitalised(results.verdict)}: ${experiment.name}`;
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="${contentSecurityPolicy(scripts, styles)}">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="generator" content="seaworthy-chaos ${escapeHtml(experiment.version)}">
<title>${escapeHtml(title)}</title>
<link rel="icon" href="${icons[results.verdict]}">
${styles.map((style) => `<style>${style}</style>`).join('\n')}
</head>
<body>
<main id="report"></main>
<noscript><h1>${escapeHtml(title)}</h1><p>${escapeHtml(results.reasons.join(' '))}</p><p>The picture needs JavaScript.</p></noscript>
<script type="application/json" id="report-data">${escapeJson(reportData(input))}</script>
${scripts.map((script) => `<script>${script}</script>`).join('\n')}
</body>
</html>
`;
}

/** The data of the page, with stored phrases translated for display. */
export function reportData(input: ReportInput): ReportData {
  const { experiment, results, overview, describe } = input;
  const paired = pairHistory(input.history);
  const { operations, notes, unplaced } = paired;
  const checks = allChecks(results);
  const told = tellViolation(checks, results, paired, overview === undefined);
  const duration = lastMoment(input);
  const logExcerpts = excerptLogs(input.logFiles ?? [], told, duration);
  const story = told && withLastLogLines(told, notes, logExcerpts);
  const windows = results.faults.windows.map((fault) => forDisplay(fromInjection(fault)));
  const columns = encodeOperations(operations);
  return {
    experiment,
    results: { ...results, faults: { ...results.faults, windows } },
    checks,
    ...(story && { story }),
    operations: {
      ...columns,
      errors: columns.errors.map(displayText),
      ...(describe === undefined ? {} : { text: operations.map(describe) }),
    },
    ...(overview === undefined ? {} : { overview }),
    notes: notes.map(forDisplay),
    stops: stopsOf(input.history),
    duration,
    command: input.command ?? (experiment.command === undefined ? null : ownCommand(experiment.command)),
    logs: input.logs ?? [],
    logExcerpts,
    unplaced,
    ...(input.messages && { messages: input.messages }),
  };
}

/** The page's policy allows no inline styles, so each colour of a fault gets a class. */
function faultStyle({ faults }: Results): string {
  const colours = new Set(faults.windows.flatMap((fault) => ownColour(fault) ?? []));
  return [...colours].map((colour) => `.fault-${colour.slice(1)}{--mark:${colour}}`).join('');
}

function forDisplay<Item extends { readonly description: string }>(item: Item): Item {
  return { ...item, description: displayText(item.description) };
}

function lastMoment({ results, history }: ReportInput): number {
  let last = 0;
  const see = (time: number): void => {
    if (time > last) last = time;
  };
  for (const event of history) see(event.time);
  for (const window of results.faults.windows) see(window.to ?? window.from);
  for (const leaderTerm of results.reigns) see(leaderTerm.to);
  for (const sample of results.clocks) see(sample.time);
  return last;
}

const require = createRequire(import.meta.url);

function uplotFile(name: string): string {
  return readFileSync(require.resolve(`uplot/dist/${name}`), 'utf8');
}

function capitalised(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
}

const icons: Readonly<Record<Results['verdict'], string>> = {
  valid: dot('%23007a5e'),
  invalid: dot('%23c8401f'),
  unknown: dot('%238a6d1a'),
};

function dot(colour: string): string {
  return `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' r='7' fill='${colour}'/%3E%3C/svg%3E`;
}
