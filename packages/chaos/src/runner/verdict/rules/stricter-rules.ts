// What the user of another tool must know to compare its verdict with ours: where the runner demands more, and where it tested less.
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerViolation } from '../../checkers/checker.ts';
import type { RunView } from '../../view/run-view.ts';
import type { CheckReport } from '../results.ts';

/**
 * A run gets a remark if it reaches less than `share` of its rate. If the run is shorter than `seconds`, or plans fewer
 * than `operations`, a low rate may be chance.
 */
const LOW_RATE = { share: 0.25, seconds: 2, operations: 40 };

/** Says which of the failed checks the other tool, such as Maelstrom, does not make. */
export function remarkOnStricterRules(view: RunView, reports: readonly CheckReport[]): string[] {
  const { tool, rules = [] } = view.run?.stricterThan ?? {};
  if (tool === undefined) return [];
  const worst = reports.some(({ verdict }) => verdict === 'invalid') ? 'invalid' : 'unknown';
  if (worst === 'unknown' && view.end?.troubleCodes.includes('flooded') === true)
    return [
      `${tool} has no limit on messages. The runner's limits protect its memory, and cannot be waived.`,
    ];
  const failed = reports.filter(({ verdict }) => verdict === worst);
  const stricter = failed.filter(({ name }) => rules.some((rule) => rule === name));
  const others = failed.filter((report) => !stricter.includes(report));
  const names = [...new Set(stricter.map(({ name }) => name))];
  return [
    ...(names.length === 0 ? [] : [describeRules(view, tool, names, others.length === 0)]),
    ...remarkOnAnomalies(
      view,
      tool,
      others.flatMap(({ violations }) => violations),
    ),
  ];
}

/** A waiver is advised only if it would change the verdict. */
function describeRules({ run }: RunView, tool: string, names: readonly string[], decides: boolean): string {
  const subject = names.length === 1 ? `The rule ${names.join()} is` : `The rules ${names.join(' and ')} are`;
  const how = names.includes('protocol')
    ? ', which continues after a malformed message, and fails the run only if operations are missing'
    : '';
  const flag = `--waive ${[...(run?.waived ?? []), ...names].join()}`;
  const advice = decides
    ? `To skip ${names.length === 1 ? 'this rule' : 'these rules'}, add ${flag}.`
    : `With ${flag}, the other reasons would remain.`;
  return `${subject} stricter than ${tool}${how}. ${advice}`;
}

/**
 * Remarks on anomalies that Maelstrom's checker, Elle, may miss. Elle orders the writes of a register only by reads,
 * and its two weakest levels allow a transaction to miss its own write.
 */
function remarkOnAnomalies(
  { run }: RunView,
  tool: string,
  violations: readonly CheckerViolation[],
): string[] {
  const isMissed = ({ type, violates = [] }: CheckerViolation): boolean =>
    (type?.startsWith('G0') === true && run?.workload === 'txn-rw-register') ||
    (type === 'internal' && violates.some((level) => ['read-uncommitted', 'read-committed'].includes(level)));
  return violations.length > 0 && violations.every(isMissed)
    ? [`${tool} may miss these anomalies. They violate the isolation level, so they cannot be waived.`]
    : [];
}

/** Says so if the clients began far fewer operations than the test asks for. */
export function remarkOnRate({ end, mainPhase }: RunView): string[] {
  // A run that was stopped at a violation is not expected to reach its rate.
  const asked = end?.wasStopped === true ? 0 : (end?.ratePerSecond ?? 0);
  const seconds = mainPhase.nanoseconds / 1e9;
  const reached = mainPhase.invocations / seconds;
  if (
    seconds < LOW_RATE.seconds ||
    asked * seconds < LOW_RATE.operations ||
    reached >= LOW_RATE.share * asked
  )
    return [];
  return [
    `The run reached only ${Number(reached.toPrecision(2))} of the requested ${asked} operations per second (${mainPhase.invocations} in ${formatDuration(1000 * seconds)}), so it tested less than intended. Each client waits for its reply or timeout, so look for slow or missing replies, or raise --concurrency.`,
  ];
}
