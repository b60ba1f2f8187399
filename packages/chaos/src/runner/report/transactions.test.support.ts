import { isolation } from '../checkers/isolation.ts';
import type { OperationEvent } from '../history/event.ts';
import type { ReportInput } from './render-report.ts';
import { synthesize } from './synthetic.test.support.ts';

/**
 * A run that is judged at the given isolation level. Its transactions 2 and 3 show write skew on the keys 1 and
 * `other`.
 */
export async function skewedRun(level: Parameters<typeof isolation>[1], other = 'y'): Promise<ReportInput> {
  const [first, left, right] = [
    [['append', 'z', 1]],
    [
      ['r', 1, []],
      ['append', other, 1],
    ],
    [
      ['r', other, []],
      ['append', 1, 1],
      ['r', 'z', [1]],
    ],
  ];
  const history = (
    [
      [0, 'invoke', first],
      [0, 'ok', first],
      [0, 'invoke', left],
      [1, 'invoke', right],
      [0, 'ok', left],
      [1, 'ok', right],
    ] as const
  ).map(([process, type, value], index): OperationEvent => ({
    index,
    time: index * 2e6,
    process,
    type,
    f: 'txn',
    workload: 'list-append',
    key: '',
    value,
  }));
  const checker = isolation('list-append', level);
  const check = checker.start();
  for (const event of history) check.observe(event);
  const report = { name: checker.name, ...(await check.finish()) };
  const { experiment, results } = synthesize({ seconds: 1, operations: 10, processes: 2, faults: false });
  return { experiment, history, results: { ...results, verdict: report.verdict, checks: [report] } };
}
