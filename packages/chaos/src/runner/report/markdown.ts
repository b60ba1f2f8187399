import { allChecks, describeCounts } from '../verdict/all-checks.ts';
import { assumedIn, describeIsolation, explainReasons, type Finding } from '../verdict/describe-findings.ts';
import { describeCrash, quoteCrash } from '../verdict/rules/crashes.ts';
import { firstFew, type FinishedRun } from './finished-run.ts';
import { ownCommand } from '../../util/own-command.ts';

/** GitHub accepts a summary of at most 1 MiB. */
const MAX_CHARACTERS = 600;
const MAX_DETAILED = 20;

/**
 * Renders a table of the runs, followed by details of the last run and of the runs that are not valid. `error` says why
 * further runs have no verdict.
 */
export function renderMarkdown(runs: readonly FinishedRun[], error?: string): string {
  const rows = runs.map(({ experiment, results: { verdict, operations, faults } }) => [
    code(experiment.name),
    code(String(experiment.seed)),
    `**${verdict.toUpperCase()}**`,
    `${operations.ok} / ${operations.fail} / ${operations.info}`,
    String(faults.installed),
  ]);
  const detailed = runs.filter((run) => run.results.verdict !== 'valid' || run === runs.at(-1));
  const blocks = [
    '## Chaos runs',
    ...(error === undefined ? [] : [`**No verdict:** ${code(error)}`]),
    ...(runs.length === 0 ? [] : [table(['test', 'seed', 'verdict', 'ok / fail / info', 'faults'], rows)]),
    ...detailed.slice(-MAX_DETAILED).flatMap(details),
  ];
  return `${blocks.join('\n\n')}\n`;
}

function details({ folder, experiment, results }: FinishedRun): string[] {
  const all = allChecks(results);
  const checks = all.map((check) => [code(check.name), check.verdict, code(describeCounts(check))]);
  const { firstViolationSeconds: first, waived = [], crashes = [], exits = [] } = results;
  const quotes = crashes.slice(0, 1).map(quoteCrash);
  const untested = results.exposure?.notExercised ?? [];
  const facts = [
    ...explainReasons(firstFew(results.reasons), all).map(item),
    ...assumedIn(results).map(
      ({ message, remedy }) => `Assumed: ${item({ line: message, details: [remedy] })}`,
    ),
    ...all.flatMap(describeIsolation).map((finding) => `${finding.label}: ${item(finding)}`),
    ...(results.remarks ?? []).map((remark) => code(remark)),
    ...(waived.length === 0 ? [] : [`Waived: ${waived.join(', ')}`]),
    ...(untested.length === 0 ? [] : [`Untested: ${code(untested.join('; '))}`]),
    ...firstFew(crashes.map(describeCrash)).map(
      (line, at) => `Crash: ${item({ line, details: quotes[at] ?? [] })}`,
    ),
    ...firstFew(exits.map(describeCrash)).map((exit) => `Exit: ${code(exit)}`),
    ...(first === undefined ? [] : [`First violation: ${first.toFixed(1)} s into the run`]),
    `Folder: ${code(folder.path)}`,
    ...(experiment.command === undefined
      ? []
      : [`Run again: ${code(ownCommand(experiment.command), Infinity)}`]),
  ];
  return [
    `### ${results.verdict.toUpperCase()}: ${code(experiment.name)}, seed ${code(String(experiment.seed))}`,
    table(['check', 'verdict', 'counts'], checks),
    facts.map((fact) => `- ${fact}`).join('\n'),
  ];
}

function item({ line, details: lines }: Finding): string {
  return [code(line), ...lines.map((detail) => `  - ${code(detail)}`)].join('\n');
}

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  const line = (cells: readonly string[]): string =>
    `| ${cells.map((cell) => cell.replace(/\\?\|/g, '\\|')).join(' | ')} |`;
  return [head, head.map(() => '---'), ...rows].map(line).join('\n');
}

/**
 * Formats text that comes from the test or the system as a code span, so that no link, mention or tag in it takes
 * effect.
 */
function code(text: string, most = MAX_CHARACTERS): string {
  if (text === '') return '';
  const line = (text.length > most ? `${text.slice(0, most)}…` : text).replace(/\p{Cc}/gu, ' ');
  const longest = (line.match(/`+/g) ?? []).reduce((length, run) => Math.max(length, run.length), 0);
  const [fence, space] = ['`'.repeat(longest + 1), longest > 0 ? ' ' : ''];
  return `${fence}${space}${line}${space}${fence}`;
}
