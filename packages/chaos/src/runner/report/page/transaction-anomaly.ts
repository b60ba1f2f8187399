import { drawExample, makeExample, type Example } from '@seaworthy/porcupine/page';
import * as format from './format.ts';
import { operationAt, operationsByIndex, type Anomaly, type Model } from './model.ts';
import { stepsOf } from './steps.ts';
import type { Timeline } from './timeline.ts';

/** Whether an anomaly is drawn as transactions with their steps, and not as intervals. */
export function isOfTransactions(model: Model, { cycle = [], type, operations }: Anomaly): boolean {
  const hasSteps = (number: number): boolean => stepsOf(operationAt(model, number)) !== undefined;
  return cycle.length > 0 || (type !== undefined && operationsByIndex(model, operations).some(hasSteps));
}

/** Draws an anomaly of transactions. Its boxes and arrows link to the timeline. */
export function drawTransactionAnomaly(
  timeline: Timeline,
  anomaly: Anomaly,
  options: Parameters<typeof drawExample>[2],
): HTMLElement {
  const { model } = timeline.context;
  const show = (edge?: number): void => {
    timeline.highlight(anomaly, edge);
    timeline.reveal();
  };
  const transaction = (id: number): void => {
    show();
    for (const number of operationsByIndex(model, [id])) timeline.pinOperation(number);
  };
  return drawExample(exampleOf(model, anomaly), { all: () => show(), edge: show, transaction }, options);
}

function exampleOf(model: Model, anomaly: Anomaly): Example {
  const { check, name = anomaly.type ?? check.name, type = name, violates = [], sentence, cycle } = anomaly;
  const transactions = anomaly.operations
    .flatMap((index) => operationsByIndex(model, [index]))
    .map((number) => {
      const operation = operationAt(model, number);
      const { index: id, process, outcome, error, node, start } = operation;
      const steps = stepsOf(operation);
      const place = [node, format.moment(start), steps === undefined ? format.summary(operation) : undefined];
      return {
        id,
        process,
        outcome,
        error,
        steps: steps ?? [],
        place: place.filter((part) => part !== undefined).join(', '),
      };
    });
  // A violation always gives its key as a string, so look up the original key in the steps, where it may have another
  // type.
  const key = transactions.flatMap(({ steps }) => steps).find(([, one]) => String(one) === anomaly.key)?.[1];
  return makeExample({ type, name, violates, sentence, cycle, key, transactions });
}
