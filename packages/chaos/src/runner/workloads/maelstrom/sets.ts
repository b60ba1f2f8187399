// `broadcast` and `g-set`: one grow-only set on all nodes. The checker has the definitions of Jepsen's `set-full`.
import { showValue } from '../../../util/show-value.ts';
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { Findings } from '../../checkers/findings.ts';
import { findUnreadNode, onNode, wholeHistory, type WholeHistory } from '../../checkers/whole-history.ts';
import { gen } from '../../generators/gen.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json } from '../../history/operation.ts';
import type { Workload } from '../workload.ts';
import { readingAfterSilence } from './after-silence.ts';

const QUANTILES = [0, 0.5, 0.95, 0.99, 1];

interface Element {
  readonly add: CompletedOperation;
  /** The acknowledgement or the read that first showed that the element is in the set. */
  known?: CompletedOperation | undefined;
  /** Among the reads that lack the element, the read that began last. */
  lastAbsent?: CompletedOperation;
}

export function setOnAllNodes(name: 'broadcast' | 'g-set', given?: unknown): Workload {
  const f = name === 'broadcast' ? 'broadcast' : 'add';
  return {
    ...readingAfterSilence(name, given),
    generator: gen.mix([({ unique }) => ({ f, value: unique() - 1 }), { f: 'read' }]),
    checker: wholeHistory(name, judgeLastRead),
    rules: [wholeHistory('convergence', judgeEveryNode), wholeHistory('integrity', judgeContents)],
  };
}

function readsOf({ operations }: WholeHistory): CompletedOperation[] {
  return operations.filter(({ f, type }) => f === 'read' && type === 'ok');
}

function contentsOf({ result }: CompletedOperation): readonly Json[] {
  return result as readonly Json[];
}

function traceElements(history: WholeHistory): Element[] {
  const adds = history.operations.filter(({ f }) => f !== 'read');
  const elements = adds.map((add): Element => ({ add, known: add.type === 'ok' ? add : undefined }));
  for (const read of readsOf(history)) {
    const found = new Set(contentsOf(read));
    for (const element of elements) {
      if (element.add.index > read.endIndex) break;
      if (!found.has(element.add.value)) element.lastAbsent = read;
      else if (read.endIndex < (element.known?.endIndex ?? Infinity)) element.known = read;
    }
  }
  return elements;
}

/** The elements that the read lacks although they were known to be in the set before the read began. */
function lackedBy(read: CompletedOperation, elements: readonly Element[]): Element[] {
  const found = new Set(contentsOf(read));
  return elements.filter(
    ({ add, known }) => (known?.endIndex ?? Infinity) < read.index && !found.has(add.value),
  );
}

function describeLoss({ add }: Element, read: CompletedOperation): CheckerViolation {
  const how = add.type === 'ok' ? 'acknowledged' : 'seen by a read';
  return {
    sentence: `${add.f} of ${showValue(add.value)}${onNode(add)} was ${how}, but the final read${onNode(read)} lacks it.`,
    operations: [add.index, read.index],
    at: add.index,
  };
}

function judgeLastRead(history: WholeHistory): CheckerResult {
  const findings = new Findings('stable', 'lost');
  const last = history.finals.at(-1);
  if (last === undefined) return findings.result('no final read succeeded');
  const elements = traceElements(history);
  const mayLose = history.run?.waived.includes('durability') === true;
  for (const element of lackedBy(last, elements))
    findings[mayLose ? 'allow' : 'violation']('lost', describeLoss(element, last));
  const latencies = elements
    .flatMap(({ known, lastAbsent }) =>
      known === undefined || lastAbsent === last
        ? []
        : [Math.floor(Math.max(0, (lastAbsent?.time ?? 0) - known.endTime) / 1e6)],
    )
    .sort((a, b) => a - b);
  if (findings.count('stable', latencies.length) === 0)
    return findings.result('no element stayed in the set');
  const at = (quantile: number): number =>
    latencies[Math.min(latencies.length - 1, Math.floor(quantile * latencies.length))] as number;
  return {
    ...findings.result(),
    stableLatencies: Object.fromEntries(QUANTILES.map((quantile) => [quantile, at(quantile)])),
  };
}

/**
 * Reports the elements that the final read of some node lacks. An element that the very last read also lacks is
 * reported as a loss instead.
 */
function judgeEveryNode(history: WholeHistory): CheckerResult {
  const findings = new Findings();
  const { finals } = history;
  const stable = traceElements(history).filter(({ lastAbsent }) => lastAbsent !== finals.at(-1));
  for (const read of finals)
    for (const element of lackedBy(read, stable)) findings.violation('missing', describeLoss(element, read));
  return findings.result(findUnreadNode(history));
}

function judgeContents(history: WholeHistory): CheckerResult {
  const findings = new Findings();
  const adds = new Map(history.operations.filter(({ f }) => f !== 'read').map((add) => [add.value, add]));
  const reported = new Set<string>();
  for (const read of readsOf(history)) {
    const found = new Set<Json>();
    for (const element of contentsOf(read)) {
      const add = adds.get(element);
      const isExpected = add !== undefined && add.index < read.endIndex && add.type !== 'fail';
      const isRepeated = found.size === found.add(element).size;
      if ((isExpected && !isRepeated) || reported.size === reported.add(JSON.stringify(element)).size)
        continue;
      const why =
        add?.type === 'fail' ? `, whose ${add.f} had failed with ${add.error}` : ', which no client had sent';
      findings.violation(isExpected ? 'duplicated' : 'unexpected', {
        sentence: `a read${onNode(read)} returned ${showValue(element)}${isExpected ? ' more than once' : why}.`,
        operations: [...(add === undefined ? [] : [add.index]), read.index],
      });
    }
  }
  return findings.result();
}
