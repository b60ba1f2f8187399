// A system may still be working on its jobs, or copying data, when the clients have stopped. The final operations must
// not mistake that for a loss, and must not pass because one read happened to reach a replica that has the data.
//
// The reads with which the final operations end are repeated here, unless a built-in generator does that itself. The
// other operations are performed only once, because they may remove what they return, as a drain does.
import { isDeepStrictEqual } from 'node:util';

import { pauseFor } from '../../../util/pause-for.ts';
import type { Assumption } from '../../history/assumption.ts';
import type { Operation } from '../../history/operation.ts';
import { DEFAULT_READS } from '../../history/writes.ts';
import { builtInOptions, hasOwnFinal } from '../../workloads/built-in.ts';
import { Confirmation, REPEAT_MS } from '../../workloads/confirmation.ts';
import { hasJobs } from '../../workloads/has-jobs.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import type { Progress } from '../output/progress.ts';
import type { AcceptedWork } from './accepted-work.ts';
import type { CheckerAnswer } from './checker-answer.ts';
import { FinalRounds, type RoundParts } from './final-rounds.ts';
import { Patience } from './patience.ts';
import { repeatAnswers } from './repeat-answers.ts';

/** The pause before rejected reads are repeated. It doubles, so that a long wait stays below a rate limit. */
const PAUSE_MS = { least: 500, most: 4000 };
/**
 * A checker's answer may change while its number of violations stays the same, for example if one sentence gives a
 * total. That counts as progress too, but prolongs the wait at most by this factor.
 */
const MOST_PROLONGATION = 10;
/** The name under which a whole round is confirmed. */
const ROUND = 'round';
const SETTLING = 'the system to settle';
const REFUSED_REPETITION =
  'a final read was answered at first, but kept failing when the runner repeated it; if the system has a rate limit, raise that limit for the test';

interface SettleParts extends RoundParts {
  readonly work: AcceptedWork | undefined;
  /** False if the test allows its replicas to differ. */
  readonly mustConverge: boolean;
  readonly progress: Pick<Progress, 'awaits' | 'phase' | 'print'>;
  readonly remark: (sentence: string) => void;
  readonly ask: (question: Assumption) => void;
}

/** Performs the final operations once the system has had its time to settle. */
export async function settleAndRead(parts: SettleParts): Promise<void> {
  const unread = await readWhenSettled(parts);
  if (unread === 0 || parts.signal.aborted) return;
  parts.report(
    'not_recovered',
    parts.clients.finals.hasRefusedRepetition
      ? REFUSED_REPETITION
      : `${unread} ${unread === 1 ? 'key' : 'keys'} could not be read at the end, after all faults were repaired`,
  );
}

/** Returns how many operations did not succeed in the last round of final operations. */
async function readWhenSettled(parts: SettleParts): Promise<number> {
  const { workload, clients, recorder, check, work, compared, signal } = parts;
  const { list, writes } = clients.listedFinals;
  // The built-in checkers allow for late data themselves, and waiting cannot remove a violation of linearizability.
  const hasOwnChecker = builtInOptions(workload) === undefined && check.withoutModel().length > 0;
  const { convergenceMs = hasJobs(workload) ? CONVERGENCE_MS : 0 } = workload;
  // If `done` shows the jobs, the run has already waited for them.
  if (hasOwnChecker && list.length > 0 && work === undefined) await wait(parts, convergenceMs);
  if (list.length === 0 && hasOwnFinal(workload)) return await readAsGenerated(parts);
  askAboutReads(parts, writes);
  const firstRead = list.findLastIndex((operation) => writes.includes(operation)) + 1;
  if (firstRead === list.length) return await clients.finalReads(signal, compared);
  const [once, rounds] = [list.slice(0, firstRead), new FinalRounds(parts, list.slice(firstRead))];
  if (!hasOwnChecker) {
    if (await rounds.begin(once)) await confirm(parts, rounds);
    return rounds.unread;
  }
  // Only a history that is in memory can be checked again.
  const repeat = recorder.isComplete ? repeatUntilAccepted : repeatUntilEqual;
  await rounds.revise(async () => {
    if (await rounds.begin(once)) await repeat(parts, rounds, convergenceMs);
  });
  return rounds.unread;
}

/** Performs the operations of a test's own generator, and then confirms the answers of its last reads. */
async function readAsGenerated(parts: SettleParts): Promise<number> {
  const { workload, clients, compared, mustConverge, progress, report, signal } = parts;
  const unread = await clients.finalReads(signal, compared);
  if (unread > 0 || signal.aborted || !mustConverge || workload.readsEveryNode === true) return unread;
  const { lastReads, writes } = clients.finals;
  askAboutReads(parts, writes);
  progress.awaits('the final reads to repeat their answers');
  const { operation, why } =
    (await repeatAnswers(lastReads, {
      read: (one) => clients.readAgain(one, signal),
      patience: new Patience(workload.convergenceMs ?? CONVERGENCE_MS, clients.nowMs),
      nowMs: clients.nowMs,
      signal,
    })) ?? {};
  if (why === 'failed') report('not_recovered', REFUSED_REPETITION);
  else if (operation !== undefined) report('undecided', describeOtherAnswer(operation));
  return 0;
}

function describeOtherAnswer({ f, key }: Operation): string {
  return `the final ${f}${key ? ` of ${key}` : ''} had another answer when the runner repeated it, so a replica may lack data; give \`final\` as a list, so that the checker judges each answer, or remove details such as times in the workload's \`results\``;
}

/** Only the user knows whether an operation with an unusual name is a read, and so may be repeated. */
function askAboutReads({ workload, ask }: SettleParts, operations: readonly Operation[]): void {
  if (operations.length === 0 || workload.reads !== undefined) return;
  const names = [...new Set(operations.map(({ f }) => f))];
  const reads = [...DEFAULT_READS, ...names].map((name) => `'${name}'`).join(', ');
  ask({
    code: 'undeclared_reads',
    message: `The workload does not say whether ${names.join(' or ')} is a read, so the runner did not repeat it at the end, and may have missed a replica that lacks data.`,
    remedy: `Give the workload \`reads: [${reads}]\`, but leave out any function that changes something, as a drain does.`,
  });
}

/** Performs several rounds, all of which the checkers see as final. */
async function confirm({ clients, signal }: SettleParts, rounds: FinalRounds): Promise<void> {
  const confirmation = new Confirmation();
  for (let isFirst = true; await rounds.perform(isFirst); isFirst = false) {
    confirmation.wasRight(ROUND, clients.nowMs());
    if (!confirmation.needsMore(ROUND)) return;
    await pauseFor(REPEAT_MS, signal);
  }
}

/**
 * Ends once the checkers have accepted enough rounds in a row, or still reject a round after `patienceMs` without
 * progress. Equal results are judged once.
 */
async function repeatUntilAccepted(
  parts: SettleParts,
  rounds: FinalRounds,
  patienceMs: number,
): Promise<void> {
  const { clients, progress, remark, signal } = parts;
  const retryUntil = clients.nowMs() + patienceMs;
  while (!(await rounds.perform(true))) if (signal.aborted || clients.nowMs() >= retryUntil) return;
  const confirmation = new Confirmation();
  let rejection: Rejection | undefined;
  let hasAccepted = false;
  for (let answer = await rounds.judge(); answer !== undefined; answer = await rounds.judge()) {
    const isAccepted = answer.count === 0;
    if (isAccepted) {
      hasAccepted = true;
      confirmation.wasRight(ROUND, clients.nowMs());
      if (!confirmation.needsMore(ROUND))
        return rejection && remark(`The system needed time to settle. ${rejection.describeFirst()}`);
    } else {
      confirmation.wasWrong(ROUND);
      if (rejection === undefined && patienceMs > 0) {
        progress.print(`This is a violation unless the system is still catching up: ${sentenceOf(answer)}`);
        progress.awaits(SETTLING, () => rejection?.describe() ?? '');
      }
      rejection ??= new Rejection(answer, patienceMs, clients.nowMs);
      if (rejection.isFinal(answer)) return hasAccepted ? remark(SOMETIMES_RIGHT) : undefined;
    }
    await pauseFor(isAccepted ? REPEAT_MS : (rejection as Rejection).nextPauseMs(), signal);
    if (await rounds.perform(!isAccepted)) continue;
    // The system had not used up its time, so the rejection proves nothing.
    return isAccepted ? undefined : rounds.withdraw();
  }
}

const SOMETIMES_RIGHT =
  "The checker accepted some of the final reads and rejected others, so they may have reached different replicas. If a replica may lag, raise the workload's `convergenceMs`.";

/** The time that a system has left since the checkers first rejected its final reads. */
class Rejection {
  readonly #first: CheckerAnswer;
  readonly #patience: Patience;
  readonly #latestEnd: number;
  readonly #nowMs: () => number;
  #best: CheckerAnswer;
  #count: number;
  #pauseMs = PAUSE_MS.least;

  constructor(first: CheckerAnswer, patienceMs: number, nowMs: () => number) {
    [this.#first, this.#best, this.#count, this.#nowMs] = [first, first, first.count, nowMs];
    this.#patience = new Patience(patienceMs, nowMs, first.count);
    this.#latestEnd = nowMs() + MOST_PROLONGATION * patienceMs;
  }

  /** Receives each answer that rejects a round, and returns whether the time is up. */
  isFinal(answer: CheckerAnswer): boolean {
    const patience = this.#patience;
    const isChanged = answer.count === this.#best.count && !isDeepStrictEqual(answer, this.#best);
    patience.observe((this.#count = answer.count));
    if (isChanged && patience.endsAt < this.#latestEnd) patience.renew();
    if (answer.count <= this.#best.count) this.#best = answer;
    return patience.isOver;
  }

  nextPauseMs(): number {
    const pauseMs = Math.min(this.#pauseMs, Math.max(REPEAT_MS, this.#patience.endsAt - this.#nowMs()));
    this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS.most);
    return pauseMs;
  }

  describe(): string {
    return `${this.#count} ${this.#count === 1 ? 'violation' : 'violations'}, ${this.#patience.describe()}`;
  }

  describeFirst(): string {
    return `The checker had rejected an earlier round of final operations: ${sentenceOf(this.#first)}`;
  }
}

/** For a history that the checkers can see only once: they get a round whose results were the same often enough. */
async function repeatUntilEqual(parts: SettleParts, rounds: FinalRounds, patienceMs: number): Promise<void> {
  const { clients, report, signal } = parts;
  const confirmation = new Confirmation();
  const patience = new Patience(patienceMs, clients.nowMs);
  for (let isFirst = true; await rounds.perform(isFirst); isFirst = false) {
    const isChanged = rounds.keepLatest() && !isFirst;
    if (isChanged && patience.isOver) return report('undecided', KEPT_CHANGING);
    if (isChanged) confirmation.wasWrong(ROUND);
    else confirmation.wasRight(ROUND, clients.nowMs());
    if (!confirmation.needsMore(ROUND)) return;
    await pauseFor(isChanged ? PAUSE_MS.least : REPEAT_MS, signal);
  }
}

const KEPT_CHANGING =
  "the final reads kept giving different answers, and the history is too long to be checked with each of them; raise the workload's convergenceMs, or remove details such as times in its `results`";

function sentenceOf({ sentences }: CheckerAnswer): string {
  return sentences[0] ?? 'the history is invalid.';
}

async function wait({ clients, progress, signal }: SettleParts, milliseconds: number): Promise<void> {
  if (milliseconds === 0) return;
  const end = clients.nowMs() + milliseconds;
  progress.awaits(SETTLING, () => `${Math.max(0, Math.ceil((end - clients.nowMs()) / 1000))} s left`);
  await pauseFor(milliseconds, signal);
  progress.phase('final reads');
}
