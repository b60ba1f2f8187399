// `g-counter` and `pn-counter`: one eventually consistent counter on all nodes.
import type { CheckerResult } from '../../checkers/checker.ts';
import { Findings } from '../../checkers/findings.ts';
import { findUnreadNode, onNode, wholeHistory, type WholeHistory } from '../../checkers/whole-history.ts';
import { gen } from '../../generators/gen.ts';
import type { Workload } from '../workload.ts';
import { readingAfterSilence } from './after-silence.ts';

/**
 * The maximum number of ranges of possible sums. Small amounts merge into a few ranges, so only a history from another
 * tool can exceed this limit.
 */
const MAX_RANGES = 100_000;

export function counterOnAllNodes(name: 'g-counter' | 'pn-counter', given?: unknown): Workload {
  const least = name === 'g-counter' ? 0 : -5;
  return {
    ...readingAfterSilence(name, given),
    generator: gen.mix([
      ({ random }) => ({ f: 'add', value: least + random.below(5 - least) }),
      { f: 'read' },
    ]),
    checker: wholeHistory(name, judgeFinalReads),
    rules: [wholeHistory('convergence', judgeAgreement), wholeHistory('integrity', judgeBounds)],
  };
}

/** The sums of `start` and each subset of the amounts, as sorted ranges; undefined if there are too many. */
function possibleSums(start: number, amounts: readonly number[]): [number, number][] | undefined {
  let ranges: [number, number][] = [[start, start]];
  for (const amount of amounts) {
    const all = [...ranges, ...ranges.map(([from, to]) => [from + amount, to + amount] as const)];
    ranges = [];
    for (const [from, to] of all.sort(([a], [b]) => a - b)) {
      const last = ranges.at(-1);
      if (last !== undefined && from <= last[1] + 1) last[1] = Math.max(last[1], to);
      else ranges.push([from, to]);
    }
    if (ranges.length > MAX_RANGES) return undefined;
  }
  return ranges;
}

/** As in Maelstrom, an add that was answered by any error may have happened. */
function judgeFinalReads({ operations, finals, run }: WholeHistory): CheckerResult {
  const findings = new Findings();
  const adds = operations.filter(({ f }) => f === 'add');
  const acknowledged = adds.filter(({ type }) => type === 'ok');
  const unknown = adds.filter(({ type }) => type !== 'ok').map(({ value }) => Number(value));
  const sum = acknowledged.reduce((total, { value }) => total + Number(value), 0);
  const possible = possibleSums(sum, unknown);
  findings.count('acknowledged', acknowledged.length);
  if (possible === undefined)
    return findings.result('the adds of unknown outcome allow too many possible totals to check');
  const mayLose = run?.waived.includes('durability') === true;
  const besides =
    unknown.length === 0
      ? ''
      : `, and the adds of unknown outcome (${unknown.length}) cannot make up the difference`;
  for (const read of finals) {
    const found = Number(read.result);
    if (possible.some(([from, to]) => from <= found && found <= to)) continue;
    const violation = {
      sentence: `the final read${onNode(read)} returned ${found}, but the acknowledged adds total ${sum}${besides}.`,
      operations: [...acknowledged.slice(-1), read].map(({ index }) => index),
    };
    if (mayLose) findings.allow('lost', violation);
    else findings.violation('wrong', violation);
  }
  if (acknowledged.length === 0) return findings.result('no add was acknowledged');
  return findings.result(finals.length === 0 ? 'no final read succeeded' : undefined);
}

function judgeAgreement(history: WholeHistory): CheckerResult {
  const findings = new Findings();
  const [first, ...rest] = history.finals;
  const other = rest.find(({ result }) => result !== first?.result);
  if (first !== undefined && other !== undefined)
    findings.violation('diverged', {
      sentence: `the final read${onNode(first)} returned ${Number(first.result)}, but the final read${onNode(other)} returned ${Number(other.result)}.`,
      operations: [first.index, other.index],
    });
  return findings.result(findUnreadNode(history));
}

/**
 * However stale a read is, its value must be the sum of some of the adds that began before the read ended and did not
 * fail.
 */
function judgeBounds({ operations }: WholeHistory): CheckerResult {
  const findings = new Findings();
  const placeOf = ({ f, index, endIndex }: (typeof operations)[number]): number =>
    f === 'add' ? index : endIndex;
  const counted = operations.filter(({ f, type }) => type === 'ok' || (f === 'add' && type === 'info'));
  let [least, most] = [0, 0];
  for (const operation of counted.sort((a, b) => placeOf(a) - placeOf(b))) {
    const amount = Number(operation.f === 'add' ? operation.value : operation.result);
    if (operation.f === 'add') [least, most] = [least + Math.min(0, amount), most + Math.max(0, amount)];
    else if (amount < least || amount > most)
      findings.violation('unexpected', {
        sentence: `a read${onNode(operation)} returned ${amount}, but the adds so far that did not fail allow only ${least} to ${most}.`,
        operations: [operation.index],
      });
  }
  return findings.result();
}
