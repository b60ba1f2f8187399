import { describeAssumption } from '../../history/assumption.ts';
import { assumedIn } from '../../verdict/describe-findings.ts';
import { describeFigures, describeLimits, feltRecoveries } from '../../verdict/figures.ts';
import type { FinalState, ExperimentRecord } from '../../verdict/results.ts';
import { h, masthead, section, verdictBadge } from '@seaworthy/porcupine/page';
import * as format from './format.ts';
import type { Model } from './model.ts';

export function makeMasthead({ data: { experiment } }: Model): HTMLElement {
  return masthead('Chaos report', `Version ${experiment.version}`, startedAt(experiment.startedAt));
}

/** Shows the verdict and its reasons. With `hasFigures`, it also shows the key numbers and a description of the run. */
export function makeHeader(model: Model, hasFigures: boolean): HTMLElement {
  const { experiment, results } = model.data;
  const [reason, ...rest] = results.reasons;
  const others = rest.filter((line) => !isShownBelow(line, model));
  return h(
    'header',
    { class: `verdict-${results.verdict}` },
    h('h1', {}, format.visible(experiment.name)),
    h(
      'div',
      { class: 'verdict', attributes: { role: 'status' } },
      verdictBadge(results.verdict),
      h('p', { class: 'reason' }, format.visible(reason ?? plainReason(model))),
    ),
    others.length > 0 &&
      h('ul', { class: 'reasons' }, ...others.map((line) => h('li', {}, format.visible(line)))),
    ...assumedIn(results).map((one) =>
      h('p', { class: 'notice' }, h('strong', {}, 'Assumed: '), format.visible(describeAssumption(one))),
    ),
    ...(results.remarks ?? []).map((remark) => h('p', { class: 'notice' }, format.visible(remark))),
    model.data.unplaced > 0 &&
      h(
        'p',
        { class: 'notice' },
        `${format.plural(model.data.unplaced, 'event')} of the history could not be matched to an operation.`,
      ),
    model.data.overview !== undefined && h('p', { class: 'notice' }, excerptNotice(model)),
    hasFigures && tiles(model),
    hasFigures && facts(model),
  );
}

/**
 * The section with the key numbers and a description of the run. It is used in a report that begins with a violation.
 */
export function makeRunSection(model: Model): HTMLElement {
  return section('run', 'The run', undefined, tiles(model), facts(model));
}

/** Whether this reason repeats an anomaly or a violation, which are shown in their own section further down. */
function isShownBelow(line: string, model: Model): boolean {
  const findings = model.data.checks.flatMap(({ violations }) => violations);
  return findings.some(({ sentence }) => sentence !== '' && line.includes(sentence));
}

function plainReason({ data: { results } }: Model): string {
  const { verdict, faults } = results;
  const { ok, fail, info } = results.operations;
  const operations = format.plural(ok + fail + info, 'operation');
  if (verdict === 'invalid') return `${operations} were checked, and a violation was found.`;
  if (verdict === 'unknown') return 'The run is inconclusive.';
  return `All ${operations} passed their checks under ${format.plural(faults.installed, 'fault')}${describeLimits(results)}.`;
}

function excerptNotice({ data: { results, operations }, count }: Model): string {
  const { ok, fail, info } = results.operations;
  const around =
    results.verdict === 'invalid' ? ', at the end and around the first violations' : ' and at the end';
  return `This run is too long to show in full. The timeline has ${format.count(count - operations.byRunner.length)} of its ${format.count(ok + fail + info)} operations: those at the start${around}. The checks, the faults, the tables and the plots of latency and rate cover the whole run.`;
}

/**
 * The environment's description, prefixed with the environment's name unless the description already begins with it.
 */
function environment({ environment: name, environmentDescription: text }: ExperimentRecord): string {
  return text.startsWith(name) ? text : `${name}: ${text}`;
}

/** The initial nodes, and those added during the run. */
function nodes({ nodes: first, laterNodes: later = [] }: ExperimentRecord): string {
  const names = `${first.length} (${format.clip(first.join(', '), 60)})`;
  return later.length === 0 ? names : `${names}, later also ${format.clip(later.join(', '), 60)}`;
}

function ending({ states, missing }: FinalState): string {
  if (missing.length > 0) return missing.join('; ');
  const isSame = new Set(states.map(({ hash }) => hash)).size === 1;
  const applied = Math.max(...states.map((state) => state.applied));
  const what = isSame ? 'have the same data' : 'have different data';
  return `${format.plural(states.length, 'member')} of one cluster ${what} at index ${format.count(applied)}`;
}

/** Formats an ISO timestamp for reading, in the time zone in which it was recorded. */
function startedAt(iso: string): string {
  const parts = /^(\d{4}-\d\d-\d\d)T(\d\d:\d\d)(?::\d\d)?(?:\.\d+)?(Z|[+-]\d\d:\d\d)?/.exec(iso);
  if (parts === null) return format.visible(iso);
  const [, day, time, zone] = parts;
  return `${day} ${time} ${zone === 'Z' ? 'UTC' : (zone ?? '')}`.trim();
}

function tiles(model: Model): HTMLElement {
  const { results } = model.data;
  const { ok, fail, info } = results.operations;
  const { installed, skipped, indeterminate } = results.faults;
  const recoveries = feltRecoveries(results);
  const healed = recoveries.filter((recovery) => recovery.milliseconds !== null);
  const slowest = healed.toSorted((a, b) => b.milliseconds! - a.milliseconds!)[0];
  const never = recoveries.length - healed.length;
  return h(
    'div',
    { class: 'tiles' },
    tile('Operations', format.count(ok + fail + info), shares({ ok, fail, info })),
    tile(
      'Faults installed',
      format.count(installed),
      `${format.count(skipped)} skipped, ${format.count(indeterminate)} indeterminate`,
    ),
    model.hasTerms &&
      tile('Elections', format.count(results.elections), `the last in term ${format.count(results.terms)}`),
    tile(
      'Slowest recovery',
      slowest === undefined ? '–' : format.milliseconds(slowest.milliseconds!),
      never > 0
        ? `${format.count(never)} never recovered`
        : slowest === undefined
          ? 'none was measured'
          : `after ${slowest.kind}`,
    ),
    tile(
      'Checked in',
      format.milliseconds(model.data.checks.reduce((sum, { milliseconds = 0 }) => sum + milliseconds, 0)),
      format.plural(model.data.checks.length, 'check'),
    ),
  );
}

function tile(label: string, number: string, under: string | Node): HTMLElement {
  return h(
    'div',
    { class: 'tile' },
    h('span', { class: 'tile-label' }, label),
    h('span', { class: 'tile-number' }, number),
    h('span', { class: 'tile-under' }, under),
  );
}

function shares(counts: Readonly<Record<'ok' | 'fail' | 'info', number>>): HTMLElement {
  return h(
    'span',
    { class: 'shares' },
    ...Object.entries(counts).map(([name, number]) =>
      h(
        'span',
        { class: 'share' },
        h('span', { class: `mark mark-${name}` }),
        `${format.count(number)} ${name}`,
      ),
    ),
  );
}

function facts(model: Model): HTMLElement {
  const { experiment, results, story } = model.data;
  const { firstViolationSeconds: first, memory } = results;
  const shows =
    story === undefined
      ? ''
      : `; the violation under "What happened" became visible at ${format.moment(story.to)}`;
  const stopped = experiment.stoppedAtSeconds === undefined ? '' : '; the run was stopped';
  const pairs: readonly (readonly [name: string, text: string, wide?: boolean])[] = [
    ['System', experiment.system],
    ['Environment', environment(experiment), true],
    ['Seed', String(experiment.seed)],
    ['Nodes', nodes(experiment)],
    ['Workload', experiment.workload],
    ['Duration', `${format.duration(model.duration)} (faults planned for ${experiment.timeLimitSeconds} s)`],
    [
      'Load',
      `${format.plural(experiment.concurrency, 'process', 'processes')}, ${format.count(experiment.ratePerSecond)}/s`,
    ],
    ...describeFigures(results).map(([name, text]) => [name, text, true] as const),
    ...(first === undefined
      ? []
      : [
          [
            'Violation',
            `the earliest concerns an event at ${format.moment(first * 1e9)}${shows}${stopped}`,
            true,
          ] as const,
        ]),
    ...(memory === undefined
      ? []
      : [
          [
            'Memory',
            `at most ${format.count(Math.round(memory.peakRssBytes / 1e6))} MB in the runner`,
          ] as const,
        ]),
    ...(experiment.ending === undefined ? [] : [['Final state', ending(experiment.ending), true] as const]),
  ];
  return h(
    'dl',
    { class: 'facts' },
    ...pairs.map(([name, text, wide]) =>
      h('div', wide === true ? { class: 'wide' } : {}, h('dt', {}, name), h('dd', {}, format.visible(text))),
    ),
  );
}
