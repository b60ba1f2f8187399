import { drawAnomaly } from './anomaly-picture.ts';
import type { Context } from './context.ts';
import { button, disclosure, h, listOthers, section } from '@seaworthy/porcupine/page';
import * as format from './format.ts';
import { allowedOf, anomaliesOf, operationAt, operationsByIndex, type Anomaly, type Model } from './model.ts';
import type { Timeline } from './timeline.ts';
import { around, spanOfViolation } from './span.ts';
import { drawTransactionAnomaly, isOfTransactions } from './transaction-anomaly.ts';

/** The most anomalies listed; a broken system has thousands of similar ones. The first one is expanded. */
const mostShown = 50;
/** The most operations drawn and listed for an anomaly that could not be minimized. */
const mostOperations = 40;

/** The section of anomalies and violations, shown first; undefined if there are none. */
export function makeViolations(context: Context, timeline: Timeline): HTMLElement | undefined {
  const anomalies = withoutRepeats(context.model);
  if (anomalies.length === 0) return undefined;
  return section('violations', 'Anomalies', undefined, ...makeAnomalies(context, timeline, anomalies, false));
}

/** Omits the anomalies that only repeat the story, the section on crashes, or an anomaly of an earlier check. */
function withoutRepeats(model: Model): Anomaly[] {
  const { story, results } = model.data;
  const all = anomaliesOf(model);
  return all.filter(({ sentence, check, operations }) => {
    if (check.name === 'crashes' && (results.crashes ?? []).length > 0) return false;
    if (operations.length === 0 && sentence === story?.sentence) return false;
    return all.find((one) => one.sentence === sentence)?.check === check;
  });
}

/** The section of anomalies that the isolation level allows; undefined if there are none. */
export function makeAllowed(context: Context, timeline: Timeline): HTMLElement | undefined {
  const allowed = allowedOf(context.model);
  if (allowed.length === 0) return undefined;
  const drawn = makeAnomalies(context, timeline, allowed, true);
  return section('allowed', 'Anomalies that this level allows', undefined, ...drawn);
}

function makeAnomalies(
  context: Context,
  timeline: Timeline,
  anomalies: readonly Anomaly[],
  areAllowed: boolean,
): HTMLElement[] {
  const { model } = context;
  const opensFirst = !areAllowed || model.data.results.verdict !== 'invalid';
  return model.data.checks.flatMap((check) => {
    const own = anomalies.filter((anomaly) => anomaly.check === check);
    const examples = own.slice(0, mostShown).filter((anomaly) => isOfTransactions(model, anomaly));
    const [first, ...others] = own.filter((anomaly) => !examples.includes(anomaly));
    const firstCycle = examples.find(({ cycle }) => cycle !== undefined);
    const allowedBy = areAllowed ? (check.isolation?.level ?? 'this level') : undefined;
    return [
      ...examples.map((anomaly, i) =>
        drawTransactionAnomaly(timeline, anomaly, {
          isOpen: opensFirst && (i === 0 || anomaly === firstCycle),
          allowedBy,
        }),
      ),
      ...(first === undefined ? [] : [makeAnomaly(context, timeline, first)]),
      ...(others.length === 0 ? [] : [makeOthers(context, timeline, others)]),
    ];
  });
}

function makeOthers(context: Context, timeline: Timeline, anomalies: readonly Anomaly[]): HTMLElement {
  const summary = format.plural(anomalies.length, 'further anomaly', 'further anomalies');
  const make = (anomaly: Anomaly): HTMLElement =>
    disclosure(anomaly.sentence, () => makeAnomaly(context, timeline, anomaly));
  return listOthers(summary, anomalies, mostShown, make, ' in results.json');
}

function makeAnomaly(context: Context, timeline: Timeline, anomaly: Anomaly): HTMLElement {
  const { model } = context;
  const numbers = operationsByIndex(model, anomaly.operations);
  const shown = numbers.slice(0, mostOperations);
  const jump = (number: number): void => {
    timeline.showOperations([number], around(model.start[number]!, model.end[number]!, 2));
    timeline.pinOperation(number);
  };
  const from = Math.min(...shown.map((number) => model.start[number]!));
  const to = Math.max(...shown.map((number) => model.end[number]!));
  const span = shown.length > 0 ? { from, to } : anomaly.period;
  return h(
    'article',
    { class: 'violation' },
    h(
      'p',
      { class: 'sentence' },
      anomaly.check.model === undefined && h('strong', {}, `${format.visible(anomaly.check.name)}: `),
      format.visible(anomaly.sentence),
    ),
    h(
      'p',
      { class: 'hint' },
      hintOf(anomaly, numbers.length),
      shown.length < numbers.length && ` The first ${shown.length} are shown.`,
    ),
    shown.length > 0 && drawAnomaly(context, shown, jump),
    h(
      'ol',
      { class: 'operations' },
      ...shown.map((number) => {
        const operation = operationAt(model, number);
        return h(
          'li',
          {},
          button(format.summary(operation), () => jump(number), { class: 'link operation' }),
          h(
            'span',
            { class: 'hint' },
            ` process ${operation.process}, ${format.moment(operation.start, 1e3)} to ${operation.completed ? format.moment(operation.end, 1e3) : 'the end, never completed'}, ${operation.outcome}` +
              (operation.node === undefined ? '' : `, ${operation.node}`),
          ),
        );
      }),
    ),
    span !== undefined &&
      button('Show in the timeline', () => timeline.showOperations(shown, spanOfViolation(span))),
  );
}

function hintOf({ key, check, minimal, operations }: Anomaly, present: number): string {
  const onKey = key === undefined || key === '' ? '' : `Key ${format.key(key)}. `;
  const these = format.plural(operations.length, 'operation');
  const missing = operations.length - present;
  const absent = missing === 0 ? '' : ` ${format.count(missing)} of its operations are not in this report.`;
  if (check.model === undefined)
    return `${onKey}${operations.length === 0 ? '' : `Shown by ${these}.`}${absent}`;
  // The checker does not remove the other operations: it lets each write take effect or not, and ignores what each read returned.
  const whichever = 'not linearizable, whichever of the other operations took effect.';
  if (operations.length === 1) return `${onKey}This operation is ${whichever}${absent}`;
  // A minimal set may also include the writes of the values that its reads returned, so the hint does not claim that
  // every operation in the set is needed.
  const rest = minimal === true ? '' : ' There may be a smaller set.';
  return `${onKey}These ${these} are ${whichever} The other operations are not shown, and may have written values that these operations read.${rest}${absent}`;
}
