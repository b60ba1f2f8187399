// Judges the outages of a run, which `view/outages.ts` defines.
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult, CheckerViolation } from '../../checkers/checker.ts';
import { displayText } from '../../history/display-text.ts';
import type { RunStart } from '../../history/run-notes.ts';
import type { Outage } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';

/** Outages are remarked on from this total on. A shorter one counts only if the system did not end it by itself. */
const NOTABLE_MS = 5000;

/** Undefined if the test promises no availability. The share of operations is known only at the end of a whole run. */
export function judgeAvailability(view: RunView, run: RunStart): CheckerResult | undefined {
  const { tolerates = 0, waived } = run;
  const share = view.phases.has('last look') ? run.availability : undefined;
  if ((tolerates === 0 || waived.includes('liveness')) && share === undefined) return undefined;
  const outages = longestFirst(view).filter((outage) => isViolation(view, outage));
  const violations = [
    ...outages.map((outage) => ({
      sentence: `no write succeeded for ${describe(view, outage)}, although the test says \`tolerates: ${tolerates}\`.`,
    })),
    ...findShortfall(view, share ?? 0),
  ];
  return { verdict: violations.length > 0 ? 'invalid' : 'valid', violations };
}

/** An outage beyond the time for a recovery is always remarked on, unless it is among the violations. */
export function remarkOnOutages(view: RunView): string[] {
  const { nodes = [], recoveryMs = Infinity, tolerates } = view.run ?? {};
  const isOfMinority = (outage: Outage): boolean => isDueTo(view, outage, Math.floor((nodes.length - 1) / 2));
  const isNotable = (outage: Outage): boolean =>
    (lengthOf(outage) >= recoveryMs && 2 * outage.connected.length > nodes.length) ||
    (isOfMinority(outage) && (outage.isUnrecovered || lengthOf(outage) >= NOTABLE_MS));
  const outages = longestFirst(view).filter((outage) => isNotable(outage) && !isViolation(view, outage));
  const totalMs = outages.reduce((all, one) => all + lengthOf(one), 0);
  const [longest] = outages;
  if (longest === undefined || totalMs < Math.min(NOTABLE_MS, recoveryMs)) return [];
  const hasAdvice = tolerates === undefined && isOfMinority(longest);
  const advice = hasAdvice ? ' If the system must serve then, give the test `tolerates: 1`.' : '';
  const total = outages.length === 1 ? '' : `${formatDuration(totalMs)} in all, and at most for `;
  return [
    `While most nodes could reach each other, no write succeeded for ${total}${describe(view, longest)}.${advice}`,
  ];
}

/** A system that tolerates failures gets as long for a failover as for any recovery. */
function isViolation(view: RunView, outage: Outage): boolean {
  const { tolerates = 0, recoveryMs = Infinity, waived = [] } = view.run ?? {};
  return !waived.includes('liveness') && lengthOf(outage) >= recoveryMs && isDueTo(view, outage, tolerates);
}

/** Whether nothing was wrong but the failure of at most this many nodes. */
function isDueTo(
  { faults }: RunView,
  { faults: ids, failedNodes = Infinity }: Outage,
  failures: number,
): boolean {
  return failedNodes <= failures && ids.every((id) => faults.get(id)?.status === 'installed');
}

function lengthOf({ from, to }: Outage): number {
  return (to - from) / 1e6;
}

function longestFirst({ outages }: RunView): Outage[] {
  return outages.all.toSorted((a, b) => lengthOf(b) - lengthOf(a));
}

function describe({ faults }: RunView, outage: Outage): string {
  const causes = outage.faults.map((id) => displayText(faults.get(id)?.description ?? id));
  const cause = causes.length === 0 ? 'without a fault' : `with ${causes.join(' and ')}`;
  return `${formatDuration(lengthOf(outage))} ${cause}, from ${formatDuration(outage.from / 1e6)} on`;
}

/** A violation if less than this share of the operations succeeded. */
function findShortfall(view: RunView, share: number): CheckerViolation[] {
  const { ok, fail, info } = view.operations();
  const all = ok + fail + info;
  if (view.firstFailure === undefined || ok / all >= share) return [];
  const { index, f, node, error = 'no reason given' } = view.firstFailure;
  const demanded = share === 1 ? 'all' : `${Number((100 * share).toPrecision(6))} %`;
  const sentence = `${ok} of ${all} operations succeeded, but ${demanded} must. The first that did not was a ${f}${node === undefined ? '' : ` on ${node}`}: ${error}.`;
  return [{ sentence, operations: [index] }];
}
