import type { CheckerResult } from '../../checkers/checker.ts';
import { Findings } from '../../checkers/findings.ts';
import { onNode, wholeHistory, type WholeHistory } from '../../checkers/whole-history.ts';
import { showValue } from '../../../util/show-value.ts';
import type { Workload } from '../workload.ts';

/** `echo`, which returns its value. */
export function echoWorkload(): Workload {
  return {
    name: 'echo',
    options: {},
    generator: ({ unique }) => ({ f: 'echo', value: `Please echo ${unique()}` }),
    checker: wholeHistory('echo', judgeEchoes),
  };
}

function judgeEchoes({ operations, hasFaults, isComplete }: WholeHistory): CheckerResult {
  const findings = new Findings('echoed');
  for (const operation of operations) {
    const { type, value, result, index, error = type } = operation;
    const report = (kind: string, what: string): void =>
      findings.violation(kind, {
        sentence: `the echo of ${showValue(value)}${onNode(operation)} ${what}.`,
        operations: [index],
      });
    if (type !== 'ok') {
      if (isComplete && !hasFaults) report('unanswered', `did not succeed: ${error}`);
    } else if (JSON.stringify(result) === JSON.stringify(value)) findings.count('echoed');
    else report('wrong', `returned ${showValue(result)}`);
  }
  return findings.result(findings.count('echoed', 0) === 0 ? 'no echo succeeded' : undefined);
}
