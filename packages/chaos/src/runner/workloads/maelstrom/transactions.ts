import type { Step, TransactionModel } from '@seaworthy/porcupine';

import type { Checker, CheckerResult } from '../../checkers/checker.ts';
import { Findings } from '../../checkers/findings.ts';
import { onNode, wholeHistory, type WholeHistory } from '../../checkers/whole-history.ts';
import { transactionWorkload, type TransactionOptions } from '../transactions/transaction-workload.ts';
import type { Workload } from '../workload.ts';

/**
 * `txn-list-append` and `txn-rw-register`. Every node may accept writes independently. Maelstrom accepts a read of a
 * value that was never written, so such reads are judged by a separate rule.
 */
export function maelstromTransactions(model: TransactionModel, given?: TransactionOptions): Workload {
  const workload = transactionWorkload(model, { writesPerKey: 16, ...given }, { isMultiPrimary: true });
  const isolation = workload.checker as Checker;
  return {
    ...workload,
    name: `txn-${model}`,
    checker: {
      name: isolation.name,
      start(options) {
        const check = isolation.start(options);
        return {
          observe: (event) => check.observe(event),
          finish: async () => withoutUnwritten(await check.finish()),
        };
      },
    },
    rules: [...(workload.rules ?? []), wholeHistory('integrity', judgeValues)],
  };
}

function withoutUnwritten(result: CheckerResult): CheckerResult {
  const violations = result.violations.filter(({ type }) => type !== 'garbage-read');
  if (violations.length === result.violations.length) return result;
  // Drop the table of isolation levels, because it would still count the reads that were filtered out.
  const { isolation: _, ...rest } = result;
  return { ...rest, violations, verdict: violations.length > 0 ? 'invalid' : 'valid' };
}

function judgeValues({ operations }: WholeHistory): CheckerResult {
  const findings = new Findings();
  const stepsOf = (value: unknown): readonly Step[] => (value ?? []) as readonly Step[];
  const written = new Set(
    operations.flatMap(({ value }) =>
      stepsOf(value).flatMap(([f, ...rest]) => (f === 'r' ? [] : JSON.stringify(rest))),
    ),
  );
  for (const operation of operations)
    for (const [f, key, found] of stepsOf(operation.result)) {
      const values = f === 'r' ? [found ?? []].flat() : [];
      const unwritten = values.find((value) => !written.has(JSON.stringify([key, value])));
      if (unwritten === undefined) continue;
      findings.violation('unexpected', {
        sentence: `a transaction${onNode(operation)} read ${JSON.stringify(unwritten)} from key ${String(key)}, which no transaction had written there; a missing key reads null.`,
        operations: [operation.index],
      });
    }
  return findings.result();
}
