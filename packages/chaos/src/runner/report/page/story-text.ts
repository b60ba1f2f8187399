import type { StoryEvent } from '../data.ts';
import { findWord } from '../find-word.ts';
import * as format from './format.ts';
import { operationAt, operationsByIndex, type Model, type Operation } from './model.ts';

/** An event of a story in words. */
export interface EventText {
  /** What kind of event it is. */
  readonly label: string;
  readonly text: string;
  readonly detail: string;
  readonly operation?: Operation;
}

const LABELS: Readonly<Record<StoryEvent['kind'], string>> = {
  operation: 'operation',
  fault: 'fault',
  step: 'step',
  heal: 'fault ends',
  leader: 'leader',
  crash: 'crash',
  exit: 'exit',
  finding: 'finding',
  log: 'last log line',
};

export function describeEvent(model: Model, event: StoryEvent): EventText {
  const { kind, text, index = -1 } = event;
  const [number] = operationsByIndex(model, [index]);
  if (number === undefined)
    return { label: LABELS[kind], text: format.visible(text), detail: detailOf(model, event) };
  const operation = operationAt(model, number);
  const { outcome, node, process, start, error } = operation;
  const details = [
    `${node === undefined ? '' : `through ${node}, `}process ${process}`,
    outcome === 'info' ? 'may or may not have happened' : `invoked at ${format.moment(start)}`,
    error === undefined ? '' : format.clip(`error: ${error}`, 200),
    text,
  ];
  return {
    label: { ok: 'ok', fail: 'failed', info: 'indeterminate' }[outcome],
    text: summarize(operation, model.data.story?.words ?? []),
    detail: format.visible(details.filter((part) => part !== '').join('; ')),
    operation,
  };
}

function detailOf({ data: { story } }: Model, { kind, time, inForceFrom }: StoryEvent): string {
  if (kind === 'log' && story !== undefined)
    return `silent for ${format.duration(story.to - time)} from here until the runner gave up`;
  return inForceFrom === undefined ? '' : `in force from ${format.moment(inForceFrom)}`;
}

/** A list with more elements than this is shortened. */
const WHOLE_LIST = 8;

/**
 * The summary of an operation. If the operation returned a long list, the list is shortened to the elements that
 * concern the violation.
 */
function summarize(operation: Operation, words: readonly string[]): string {
  const { result } = operation;
  const summary = format.summary(operation);
  if (!Array.isArray(result) || result.length <= WHOLE_LIST) return summary;
  const whole = JSON.stringify(result);
  const absent = words.filter(
    (word) => word !== operation.key && findWord(whole, JSON.stringify(word).slice(1, -1)) < 0,
  );
  const without = absent.length === 0 ? '' : `, without ${format.visible(absent.join(', '))}`;
  const shortened = `${format.listAround(result, words)} (${format.plural(result.length, 'element')}${without})`;
  return summary.replace(format.value(result), () => shortened);
}
