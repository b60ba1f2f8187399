// The rule `liveness`. After the last fault, the system must accept writes again. That is judged for the system as a
// whole, for each function, and for each node. Each node must also serve reads again.
import { formatDuration } from '../../../util/temporal.ts';
import type { CheckerResult } from '../../checkers/checker.ts';
import type { Assumption } from '../../history/assumption.ts';
import { displayText } from '../../history/display-text.ts';
import { show } from '../../history/schema.ts';
import { ENOUGH_FAILURES } from '../../view/outages.ts';
import type { RunView } from '../../view/run-view.ts';
import type { Streak } from '../../view/service.ts';
import type { CheckReport } from '../results.ts';

/** Whether the system has recovered, so that a longer quiet phase would show nothing new. */
export function hasRecovered(view: RunView): boolean {
  const { service, faults } = view;
  if (service.writes.takenAt < 0) return true;
  const streaks = [
    ...service.byFunction.values(),
    ...service.subjects(view.writers(), view.silentReaders()).values(),
  ];
  // A pending write may still fail, and so cast doubt on the recovery of its node.
  const pending = view.pendingWrites();
  const awaited = view.writers().filter((writer) => pending.some(({ node }) => node === writer));
  const isUnproved = [...service.subjects(awaited, []).values()].some((one) => lacksQuietSuccess(view, one));
  return (
    service.writes.takenAt >= faults.healedAt &&
    onlyRefusal(view)?.isGuess !== false &&
    !streaks.some((one) => isStuck(view, one)) &&
    !(pending.length > 0 && isUnproved)
  );
}

/**
 * Undefined for a run that ended early, and so has not waited for the recovery. A stored history may have a stall that
 * was only guessed (`isGuess`). Such a stall is a violation only if a checker has also rejected the history
 * (`isRejected`).
 */
export function judgeLiveness(view: RunView, isRejected: boolean): CheckerResult | undefined {
  const { service, phases, comparison } = view;
  const stall = view.notes.find(({ kind }) => kind === 'stall');
  if (stall?.isGuess === true && !isRejected)
    return {
      verdict: 'unknown',
      violations: [],
      reason: `${stall.description}; to make that a violation, give the workload \`done\``,
    };
  if (stall !== undefined) return { verdict: 'invalid', violations: [{ sentence: `${stall.description}.` }] };
  if (!phases.has('final reads')) return undefined;
  // If no write was ever accepted, either the workload has no writes, or the run is already inconclusive.
  if (service.writes.takenAt < 0) return { verdict: 'valid', violations: [] };
  const writers: (readonly [subject: string, Streak])[] = isStuck(view, service.writes)
    ? [['the system took no write', service.writes]]
    : view
        .writers()
        .map((node) => [
          `${node}, which took writes before the faults, took no write`,
          service.through(node, 'write'),
        ]);
  // A node that is slow to catch up may still answer the final reads.
  const isCompared = phases.has('last look') && comparison.nodes.asked.length > 0;
  const readers = (isCompared ? view.silentReaders() : []).map(
    (node) =>
      [
        `${node}, which served reads before the faults, served no read`,
        service.through(node, 'read'),
      ] as const,
  );
  const violations = [...writers, ...readers]
    .filter(([, streak]) => isRefusing(view, streak))
    .map(([subject, streak]) => {
      const operations = [streak.first, streak.last].map((one) => one?.index ?? 0);
      return { sentence: `${subject} ${describe(view, streak)}.`, operations, at: operations[0] as number };
    });
  if (violations.length > 0) return { verdict: 'invalid', violations };
  const reason = findUnknownReason(
    view,
    writers.map(([, streak]) => streak),
  );
  return reason === undefined ? { verdict: 'valid', violations } : { verdict: 'unknown', violations, reason };
}

function findUnknownReason(view: RunView, writers: readonly Streak[]): string | undefined {
  if (view.service.writes.takenAt < view.faults.healedAt || writers.some((one) => isInDoubt(view, one)))
    return 'too few writes were tried after the last fault to show a recovery; let the generator write until the run ends';
  const refusal = onlyRefusal(view);
  if (refusal?.isGuess === false)
    return `every ${refusal.f} after the last fault was refused, so the run cannot tell whether the system recovered; let the generator produce writes that can succeed, or waive liveness`;
  const [f, streak] = [...view.service.byFunction].find(([, one]) => isRefusing(view, one)) ?? [];
  return streak && `no ${f} succeeded ${describe(view, streak)}; if that is to be expected, waive liveness`;
}

/** The latest refusal, if the system has only refused writes since the last fault and has accepted none. */
function onlyRefusal({ refusals, faults }: RunView): RunView['refusals']['latest'] {
  return refusals.changedAt < faults.healedAt ? refusals.latest : undefined;
}

/**
 * Turns a violation into `unknown` if it rests on a guess. Suppose that some writes fail even without a fault, and that
 * the runner has only guessed that the other answers are refusals. If that guess is wrong, the writes with these
 * answers were accepted, and there was no outage.
 */
export function unlessGuessed(view: RunView, result: CheckerResult | undefined): CheckerResult | undefined {
  const { refusals, service, faults } = view;
  const isGuess =
    onlyRefusal(view)?.isGuess === true &&
    refusals.areFailuresUsual &&
    service.endedAt.refused > faults.healedAt;
  const [first] = result?.violations ?? [];
  return isGuess && first
    ? {
        verdict: 'unknown',
        violations: [],
        reason: `if the runner has guessed correctly which answers are refusals, ${first.sentence}`,
      }
    : result;
}

/**
 * If the workload does not declare its `refusals`, the runner cannot tell an answer that accepts a write from one that
 * refuses it.
 */
export function assumptionOfRefusals(view: RunView): Assumption[] {
  const { refusals, faults, run, phases } = view;
  const guessed = onlyRefusal(view);
  const answer = guessed?.isGuess === true ? guessed : refusals.onlyNewAnswerSince(faults.healedAt);
  if (answer === undefined || !phases.has('final reads') || run?.waived.includes('liveness') === true)
    return [];
  const { f, value } = answer;
  const declare = (result: string): string =>
    `give the workload \`refusals: { ${/^[a-z_$][\w$]*$/i.test(f) ? f : JSON.stringify(f)}: ${result} }\``;
  const asRefusal =
    typeof value === 'object' && value !== null
      ? `convert it to false in the workload's \`results\`, and ${declare('false')}`
      : declare(JSON.stringify(value));
  return [
    {
      code: 'undeclared_refusals',
      message: `After the last fault, ${f} answered only ${show(value)}. If that answer is a refusal, the system may not have recovered.`,
      remedy: `To declare it a refusal, ${asRefusal}. If the system never refuses a write, give the workload \`refusals: {}\`.`,
    },
  ];
}

/**
 * Some systems wait for an operator by design once they have lost their majority. One that has already recovered from a
 * stop of all its nodes is not of that kind.
 */
export function remarkOnOperator(
  { run, faults, service }: RunView,
  reports: readonly CheckReport[],
): string[] {
  const outage = faults.latestOfMajority;
  const hasFailed = reports.some(({ verdict }) => verdict === 'invalid');
  if (outage === undefined || !hasFailed || run?.depth === undefined || run.nodes.length < 2) return [];
  if (faults.hasSurvivedTotalOutage || service.writes.takenAt >= (outage.to ?? Infinity)) return [];
  return [
    `The system took no write after "${displayText(outage.description)}". If it waits for an operator by design once it has lost its majority, give the test \`nemesis: nemesis({ except: ['kill-majority', 'pause-majority'] })\`, which leaves out every fault on a majority. Import \`nemesis\` from @seaworthy/chaos/runner.`,
  ];
}

function lacksQuietSuccess({ phases }: RunView, { takenAt }: Streak): boolean {
  return takenAt >= 0 && takenAt < (phases.get('quiet') ?? Infinity);
}

function isStuck(view: RunView, streak: Streak): boolean {
  return lacksQuietSuccess(view, streak) && streak.failures > 0;
}

/**
 * The generator may end before any write is accepted in the quiet phase. If a write was accepted after the last fault,
 * that recovery still counts, provided that only refusals followed it, since a healthy system refuses writes too. One
 * error before the quiet phase is also tolerated.
 */
function isInDoubt(view: RunView, streak: Streak): boolean {
  const { takenAt, errors, errorAt } = streak;
  const isHealthy = errors === 0 || (errors === 1 && errorAt < (view.phases.get('quiet') ?? 0));
  return isStuck(view, streak) && !(takenAt >= view.faults.healedAt && isHealthy);
}

/**
 * Whether writes or reads kept failing for long enough to prove a violation. The few attempts of a generator that ended
 * early say nothing about the recovery.
 */
function isRefusing(view: RunView, streak: Streak): boolean {
  const triedMs = view.stalls.runningMs(view.phases.get('quiet') ?? Infinity, streak.last?.time ?? 0);
  return (
    isStuck(view, streak) && streak.failures >= ENOUGH_FAILURES && triedMs >= (view.run?.recoveryMs ?? 0) / 2
  );
}

function describe({ phases, stalls }: RunView, { takenAt, failures, error }: Streak): string {
  const waited = formatDuration(stalls.runningMs(phases.get('quiet') ?? 0, phases.get('final reads') ?? 0));
  const last = error === undefined ? '' : `, the last with "${error}"`;
  return `after the first ${formatDuration(takenAt / 1e6)} of the run, even during ${waited} without faults: ${failures} attempts did not succeed${last}`;
}
