import { attachPointer, keyTable, section } from '@seaworthy/porcupine/page';
import type { ReportData } from '../data.ts';
import { makeAllowed, makeViolations } from './anomalies.ts';
import { Context } from './context.ts';
import { makeCoverage } from './coverage.ts';
import { makeCrashes } from './crashes.ts';
import { makeFooter } from './footer.ts';
import { makeHeader, makeMasthead, makeRunSection } from './header.ts';
import { makeIsolation } from './isolation.ts';
import { attachKeyboard, keys } from './keyboard.ts';
import { makeLegend } from './legend.ts';
import { makeLogs } from './logs.ts';
import { makeMessages } from './messages.ts';
import { makeMinimap } from './minimap.ts';
import { anomaliesOf, makeModel } from './model.ts';
import { makePlots } from './plots.ts';
import { makeSurvival, makeTables } from './tables.ts';
import { spanOfViolation } from './span.ts';
import { makeStory } from './story.ts';
import { Timeline } from './timeline.ts';
import { makeToolbar } from './toolbar.ts';
import { isOfTransactions } from './transaction-anomaly.ts';
import { makeVersions } from './versions.ts';

function build(): void {
  const root = document.getElementById('report');
  const source = document.getElementById('report-data')?.textContent;
  if (root === null || source === undefined) throw new Error('this page holds no report');
  const model = makeModel(JSON.parse(source) as ReportData);
  const context = new Context(model);
  const timeline = new Timeline(context);
  const minimap = makeMinimap(context);
  const toolbar = makeToolbar(context, timeline);
  const plots = makePlots(context);
  attachPointer(timeline);
  attachKeyboard(timeline, toolbar.focusSearch);
  const first = context.violationMarks[0];
  const opening = model.data.story ?? first;
  if (opening !== undefined && model.data.results.verdict === 'invalid')
    context.view.show(spanOfViolation(opening));
  const [anomaly] = anomaliesOf(model);
  if (anomaly !== undefined && isOfTransactions(model, anomaly)) timeline.highlight(anomaly);
  // In a valid run the table of isolation levels holds no finding, so the timeline comes first.
  const isValid = model.data.results.verdict === 'valid';
  const isolation = makeIsolation(model);
  const logs = makeLogs(context, timeline);
  const story = makeStory(context, timeline, logs);
  const findings = [
    story,
    makeViolations(context, timeline),
    makeCrashes(context, timeline),
    ...(isValid ? [] : isolation),
    makeAllowed(context, timeline),
  ];
  root.before(makeMasthead(model));
  root.append(
    makeHeader(model, story === undefined),
    ...findings.filter((part) => part !== undefined),
    section(
      'timeline',
      'Timeline',
      'Drag to pan, scroll or pinch to zoom, shift-drag to zoom into a range, click to pin.',
      toolbar.element,
      minimap.element,
      timeline.element,
      makeLegend(context),
      keyTable(keys),
    ),
    ...[logs?.element, makeMessages(model), story && makeRunSection(model)].filter(
      (part) => part !== undefined,
    ),
    makeCoverage(model),
    ...[makeVersions(model), makeSurvival(context)].filter((part) => part !== undefined),
    ...(isValid ? isolation : []),
    plots.element,
    ...makeTables(context, timeline),
    makeFooter(model),
  );
  plots.start();
  Object.defineProperty(window, 'seaworthyReport', { value: { context, timeline } });
}

build();
