import { clip, plural, visible } from './format.ts';
import { describeKey, describeStep } from './steps.ts';
import type { TransactionStep } from './steps.ts';

export type EdgeType = 'ww' | 'wr' | 'rw' | 'process' | 'realtime';

/** An anomaly of transactions, as the isolation checker reports it. */
export interface ExampleSource {
  readonly type: string;
  readonly name: string;
  readonly sentence: string;
  readonly violates: readonly string[];
  readonly count?: number | undefined;
  readonly key?: unknown;
  readonly cycle?: readonly SourceEdge[] | undefined;
  readonly transactions: readonly SourceTransaction[];
}

interface SourceEdge extends Omit<ExampleEdge, 'key'> {
  readonly key?: unknown;
}

interface SourceTransaction {
  readonly id: number;
  readonly process: number | string | undefined;
  readonly outcome: ExampleTransaction['outcome'];
  readonly steps: readonly TransactionStep[];
  /** Where to find the transaction: a line of a file, or a time and a node. */
  readonly place: string;
  readonly error?: string | undefined;
}

/** An anomaly prepared for drawing: plain JSON of a bounded size, with texts that are ready to display. */
export interface Example extends Pick<ExampleSource, 'type' | 'name' | 'sentence' | 'violates' | 'count'> {
  /** Edge `i` starts at transaction `i`. Empty if the anomaly is not a cycle. */
  readonly edges: readonly ExampleEdge[];
  /** The transactions of the cycle in order, followed by the other transactions. */
  readonly transactions: readonly ExampleTransaction[];
  /** The number of further transactions that are not shown. */
  readonly omitted: number;
}

export interface ExampleEdge {
  readonly from: number;
  readonly to: number;
  readonly type: EdgeType;
  readonly key: string | null;
  readonly sentence: string;
}

export interface ExampleTransaction {
  readonly id: number;
  /** `null` if the transaction is not in the available part of the history. */
  readonly outcome: 'ok' | 'fail' | 'info' | null;
  readonly details: string;
  readonly steps: readonly ExampleStep[];
}

export interface ExampleStep {
  readonly text: string;
  /**
   * `key` marks a step on a key that the anomaly involves. `omitted` marks a placeholder for several steps that are not
   * shown.
   */
  readonly kind: 'key' | 'other' | 'omitted';
  /** The positions of the edges that begin or end at this step. */
  readonly edges: readonly number[];
}

/** The maximum number of transactions of an anomaly that are drawn. */
const MOST_EXAMPLE_TRANSACTIONS = 100;
/** The maximum number of steps in a box. Of a longer transaction, only the most relevant steps are shown. */
const MOST_BOX_STEPS = 10;
const MOST_KEPT_ELEMENTS = 4;
const LONGEST_SENTENCE = 2_000;

export function makeExample(source: ExampleSource): Example {
  const { type, name, violates, count, cycle = [] } = source;
  const byId = new Map(source.transactions.map((transaction) => [transaction.id, transaction]));
  const inCycle = cycle.map(({ from }) => from);
  const onCycle = new Set(inCycle);
  const ids = [...inCycle, ...[...byId.keys()].filter((id) => !onCycle.has(id))];
  const shown = ids.slice(0, MOST_EXAMPLE_TRANSACTIONS);
  const edges = cycle.slice(0, MOST_EXAMPLE_TRANSACTIONS);
  const steps = shown.flatMap((id) => byId.get(id)?.steps ?? []);
  return {
    type: visible(type),
    name: visible(name),
    sentence: sentenceOf(source),
    violates: violates.map(visible),
    count,
    edges: edges.map((edge) => ({
      from: edge.from,
      to: edge.to,
      type: edge.type,
      key: edge.key === undefined ? null : describeKey(edge.key),
      sentence: sentenceOf(edge),
    })),
    transactions: shown.map((id): ExampleTransaction => {
      const transaction = byId.get(id);
      if (transaction === undefined) return { id, outcome: null, details: 'not in this report', steps: [] };
      const own = onCycle.has(id) ? edges.filter(({ from, to }) => from === id || to === id) : edges;
      const keys = new Set([source.key, ...own.map(({ key }) => key)]);
      const { outcome } = transaction;
      return {
        id,
        outcome,
        details: detailsOf(transaction),
        steps: stepsOf(transaction, keys, edges, steps),
      };
    }),
    omitted: ids.length - shown.length,
  };
}

function sentenceOf({ sentence }: { readonly sentence: string }): string {
  return visible(clip(sentence, LONGEST_SENTENCE));
}

function detailsOf({ process, place, error }: SourceTransaction): string {
  const parts = [
    process === undefined ? '' : `process ${clip(String(process), 40)}`,
    place,
    clip(error ?? ''),
  ];
  return visible(parts.filter((part) => part !== '').join(', '));
}

function stepsOf(
  { id, steps, outcome }: SourceTransaction,
  keys: ReadonlySet<unknown>,
  edges: readonly SourceEdge[],
  allSteps: readonly TransactionStep[],
): ExampleStep[] {
  const edgesAt = steps.map((step) => edges.flatMap((edge, i) => (touches(edge, id, step) ? [i] : [])));
  const weights = steps.map(([, key], at) => (edgesAt[at]!.length > 0 ? 2 : keys.has(key) ? 1 : 0));
  const shown: ExampleStep[] = [];
  let next = 0;
  const skipTo = (at: number): void => {
    if (at > next) shown.push({ text: `… ${plural(at - next, 'step')}`, kind: 'omitted', edges: [] });
    next = at + 1;
  };
  for (const at of chooseSteps(weights, edgesAt)) {
    skipTo(at);
    const step = steps[at]!;
    const text = describeStep(step, { isOk: outcome === 'ok', keep: tellingElements(step, allSteps) });
    shown.push({ text, kind: weights[at] === 0 ? 'other' : 'key', edges: edgesAt[at]! });
  }
  skipTo(steps.length);
  return shown;
}

/**
 * Whether an edge involves this step. In an edge type such as `wr`, the first letter says what the source did to the
 * key, and the second letter says what the target did.
 */
function touches({ from, to, type, key }: SourceEdge, id: number, [f, name]: TransactionStep): boolean {
  const letter = f === 'r' ? 'r' : 'w';
  return key === name && ((from === id && type[0] === letter) || (to === id && type[1] === letter));
}

/**
 * Returns the positions of the steps to show. The first and last step involved in each edge have priority. The other
 * steps are chosen by weight, and among equal weights, steps near the start or end of the transaction are preferred.
 */
function chooseSteps(weights: readonly number[], edgesAt: readonly (readonly number[])[]): number[] {
  const all = [...weights.keys()];
  if (all.length <= MOST_BOX_STEPS) return all;
  const ends = [...new Set(edgesAt.flat())].flatMap((edge) => [
    edgesAt.findIndex((edges) => edges.includes(edge)),
    edgesAt.findLastIndex((edges) => edges.includes(edge)),
  ]);
  const depth = (at: number): number => Math.min(at, all.length - 1 - at);
  const weighty = all
    .filter((at) => weights[at]! > 0)
    .sort((a, b) => weights[b]! - weights[a]! || depth(a) - depth(b));
  const chosen = weighty.length === 0 ? all : new Set([...ends, ...weighty]);
  return [...chosen].slice(0, MOST_BOX_STEPS).sort((a, b) => a - b);
}

/**
 * Returns the positions worth showing in a list that was read. These are the first element that differs from another
 * read, the first repeated element, and the elements that the example's transactions wrote.
 */
function tellingElements([, key, list]: TransactionStep, allSteps: readonly TransactionStep[]): number[] {
  if (!Array.isArray(list)) return [];
  const values = allSteps.filter(([, name]) => name === key).map(([, , value]) => value);
  const written = new Set(values);
  const other = values.findLast((value) => Array.isArray(value) && value !== list) as unknown[] | undefined;
  const seen = new Set<unknown>();
  const repeated = list.findIndex((element) => seen.size === seen.add(element).size);
  return [
    other?.findIndex((element, at) => at < list.length && element !== list[at]) ?? -1,
    ...(repeated < 0 ? [] : [list.indexOf(list[repeated]), repeated]),
    ...[...list.keys()].filter((at) => written.has(list[at])),
  ]
    .filter((at) => at >= 0)
    .slice(0, MOST_KEPT_ELEMENTS);
}
