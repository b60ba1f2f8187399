import { describeAssumption } from '../history/assumption.ts';
import { allChecks, describeCounts } from '../verdict/all-checks.ts';
import {
  assumedIn,
  describeEdges,
  describeIsolation,
  describeViolation,
} from '../verdict/describe-findings.ts';
import type { CheckReport, Crash } from '../verdict/results.ts';
import { firstFew, type FinishedRun } from './finished-run.ts';
import { ownCommand } from '../../util/own-command.ts';

interface TestCase {
  readonly name: string;
  readonly milliseconds?: number | undefined;
  readonly problem?: { readonly element: 'failure' | 'error'; readonly lines: readonly string[] };
}

/**
 * Renders JUnit XML. Each run is a suite, with one case for each check and one case for whether the run was conclusive.
 * The verdict `invalid` becomes a failure, and `unknown` becomes an error. The parameter `error` says why further runs
 * have no verdict.
 */
export function renderJunit(runs: readonly FinishedRun[], error?: string): string {
  const suites = runs.map(({ folder, experiment, results }) => {
    const unknownReasons = { element: 'error', lines: results.reasons } as const;
    const checks = allChecks(results);
    const cases: TestCase[] = [
      ...checks.map((check) => caseOf(check, results.crashes)),
      { name: 'conclusive', ...(results.verdict === 'unknown' ? { problem: unknownReasons } : {}) },
    ];
    const again = experiment.command === undefined ? [] : [`Run again: ${ownCommand(experiment.command)}`];
    const findings = checks
      .flatMap(describeIsolation)
      .flatMap(({ label, line, details }) => [
        `${label}: ${line}`,
        ...details.map((detail) => `  ${detail}`),
      ]);
    const waived = results.waived?.map((rule) => `Waived: ${rule}`) ?? [];
    const assumed = assumedIn(results).map((one) => `Assumed: ${describeAssumption(one)}`);
    const output = [...assumed, ...waived, ...findings, `Folder: ${folder.path}`, ...again];
    return suite(`${experiment.name}, seed ${experiment.seed}`, cases, output);
  });
  if (error !== undefined)
    suites.push(
      suite('seaworthy-chaos', [{ name: 'run', problem: { element: 'error', lines: [error] } }], []),
    );
  return `<?xml version="1.0" encoding="UTF-8"?>\n<testsuites name="seaworthy-chaos">\n${suites.join('')}</testsuites>\n`;
}

function caseOf(check: CheckReport, crashes: readonly Crash[] = []): TestCase {
  const { name, model, verdict, violations, reason, milliseconds } = check;
  const head = { name: model === undefined ? name : `${name} (${model})`, milliseconds };
  if (verdict === 'valid') return head;
  // The check `crashes` has one violation for each crash after startup, in the same order as the crashes.
  const logs = name === 'crashes' ? crashes.filter(({ isAtStart }) => !isAtStart).map(({ log }) => log) : [];
  const sentences = violations.map((one, at) =>
    [describeViolation(one), ...describeEdges(one), ...(logs[at] ?? [])].join('\n  '),
  );
  const lines = sentences.length > 0 ? sentences : [reason ?? (describeCounts(check) || verdict)];
  return { ...head, problem: { element: verdict === 'invalid' ? 'failure' : 'error', lines } };
}

function suite(name: string, cases: readonly TestCase[], output: readonly string[]): string {
  const count = (element: string): number =>
    cases.filter(({ problem }) => problem?.element === element).length;
  return [
    `  <testsuite name="${escapeXml(name)}" tests="${cases.length}" failures="${count('failure')}" errors="${count('error')}">`,
    ...cases.map((one) => `    ${testCase(name, one)}`),
    `    <system-out>${output.map(escapeXml).join('\n')}</system-out>`,
    '  </testsuite>\n',
  ].join('\n');
}

function testCase(suiteName: string, { name, milliseconds = 0, problem }: TestCase): string {
  const head = `<testcase classname="${escapeXml(suiteName)}" name="${escapeXml(name)}" time="${(milliseconds / 1000).toFixed(3)}"`;
  if (problem === undefined) return `${head}/>`;
  const lines = firstFew(problem.lines).map(escapeXml);
  return `${head}><${problem.element} message="${lines[0] ?? ''}">${lines.join('\n')}</${problem.element}></testcase>`;
}

/** XML 1.0 cannot hold most control characters or lone surrogates, not even as references, so they are spelt out. */
function escapeXml(text: string): string {
  return text
    .replace(/[&<>"'\n\t]/g, (character) => `&#${character.charCodeAt(0)};`)
    .replace(
      /[\p{Cc}\p{Cs}\uFFFE\uFFFF]/gu,
      (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`,
    );
}
