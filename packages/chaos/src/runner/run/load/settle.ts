// An application may still be working on its jobs when the clients have stopped. The built-in workloads repeat their
// final reads until nothing is missing. For a test's own checker, the runner first waits, and then repeats the final
// operations if the checker rejects them.
import { isDeepStrictEqual } from 'node:util';

import { pauseFor } from '../../../util/pause-for.ts';
import { checkersOf } from '../../checkers/checkers-of.ts';
import { isCheckedApart, type HistoryEvent, type OperationEvent } from '../../history/event.ts';
import type { ReasonCode } from '../../history/reason.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { GuardedCheck } from '../../verdict/guarded-check.ts';
import type { HistoryCheck } from '../../verdict/history-check.ts';
import { canonical } from '../../view/comparison.ts';
import { builtInOptions } from '../../workloads/built-in.ts';
import { Confirmation } from '../../workloads/confirmation.ts';
import { CONVERGENCE_MS } from '../../workloads/options.ts';
import { isDoneWhenAcknowledged, type Workload } from '../../workloads/workload.ts';
import type { AcceptedWork } from './accepted-work.ts';
import { askCheckers, type CheckerAnswer } from './checker-answer.ts';
import { Patience } from './patience.ts';
import type { ComparedNodes, WorkloadRunner } from './workload-runner.ts';

const PAUSE_MS = 500;
/** A wait that may be unnecessary is allowed to prolong a run by at most this share. */
const WAIT_SHARE = 0.25;
/**
 * A checker's answer may change while its number of violations stays the same, for example if one sentence gives a
 * total. That counts as progress too, but prolongs the wait at most by this factor.
 */
const MOST_PROLONGATION = 10;

const NOT_REPEATED =
  "the final operations gave different results later, but the checker could not judge those results, because it gave two different answers for the same history; if the system needs time to settle, raise the workload's convergenceMs";

type Events = readonly HistoryEvent[];

interface SettleParts {
  readonly workload: Workload;
  readonly clients: WorkloadRunner;
  readonly recorder: Recorder;
  readonly check: HistoryCheck;
  readonly compared: ComparedNodes | undefined;
  readonly work: AcceptedWork | undefined;
  readonly ratePerSecond: number;
  readonly onWaiting: () => void;
  readonly print: (line: string) => void;
  readonly remark: (sentence: string) => void;
  readonly report: (code: ReasonCode, message: string) => void;
  readonly signal: AbortSignal;
}

/** Performs the final operations, and repeats them if the system needs time to settle. */
export async function settleAndRead(parts: SettleParts): Promise<void> {
  const unread = await readWhenSettled(parts);
  if (unread > 0 && !parts.signal.aborted)
    parts.report(
      'not_recovered',
      `${unread} ${unread === 1 ? 'key' : 'keys'} could not be read at the end, after all faults were repaired`,
    );
}

/** Returns how many operations did not succeed in the last round of final operations. */
async function readWhenSettled(parts: SettleParts): Promise<number> {
  const { workload, clients, recorder, check, work } = parts;
  const { convergenceMs = CONVERGENCE_MS } = workload;
  // Waiting cannot remove a violation of linearizability, so it helps only if there is another kind of checker.
  const mayHelp = builtInOptions(workload) === undefined && check.withoutModel().length > 0;
  const isSettled = isDoneWhenAcknowledged(workload) && workload.convergenceMs === undefined;
  const finals = mayHelp && !isSettled ? clients.listedFinals : 'none';
  if (finals === 'none') return await performFinals(parts);
  const expectsWork = workload.convergenceMs !== undefined || check.view.application !== undefined;
  const mayWait =
    expectsWork ||
    convergenceMs <= (WAIT_SHARE * recorder.now()) / 1e6 ||
    // A checker with a model would reject the joined answers of several drains.
    checkersOf(workload).some(({ model }) => model !== undefined);
  // Only a history that is in memory can be checked again.
  if (!recorder.isComplete || (finals === 'writes' && mayWait)) {
    await wait(parts, convergenceMs);
    return await performFinals(parts);
  }
  const before = [...recorder.events];
  let unread = 0;
  await recorder.revise(async (held) => {
    // A cluster always gets the wait, because `done` may cover only part of its background work. For example, it may
    // not cover the copying of data.
    const isCaughtUp =
      work !== undefined && check.view.application !== undefined && check.view.faults.all.length > 0;
    if (!isCaughtUp) await wait(parts, expectsWork ? convergenceMs : 2 * PAUSE_MS);
    const rounds = new Rounds(parts, before, held);
    const first = await rounds.performFirst(finals === 'reads' ? convergenceMs : 0);
    const objection = rounds.isOpen ? (rounds.answer?.sentences[0] ?? 'the history is invalid.') : undefined;
    if (rounds.isOpen)
      await (finals === 'reads' ? repeatReads : repeatWrites)(parts, rounds, first, convergenceMs);
    if (objection !== undefined && rounds.isAccepted)
      parts.remark(
        `The system needed time to settle. The checker had rejected an earlier round of final operations: ${objection}`,
      );
    unread = rounds.unread;
    return rounds.revision;
  });
  return unread;
}

/**
 * The rounds of final operations. Only the round that the checkers have judged last is marked as final in the history.
 */
class Rounds {
  unread = 0;
  revision = supersede;
  /** Undefined if the checkers cannot be asked again. */
  answer: CheckerAnswer | undefined;
  readonly #parts: SettleParts;
  readonly #before: Events;
  readonly #held: Events;
  readonly #erratic = new Set<GuardedCheck>();
  #judged: Events = [];

  constructor(parts: SettleParts, before: Events, held: Events) {
    this.#parts = parts;
    this.#before = before;
    this.#held = held;
  }

  /** Whether a later round could change the answer. */
  get isOpen(): boolean {
    return (this.answer?.count ?? 0) > 0 && !this.#parts.signal.aborted;
  }

  get isAccepted(): boolean {
    return this.answer?.count === 0;
  }

  /** Performs and judges the first round. If the round does not succeed, it is repeated for up to `retryMs`. */
  async performFirst(retryMs: number): Promise<Events> {
    const { check, clients, signal, print } = this.#parts;
    const end = clients.nowMs() + retryMs;
    let round: Events;
    do {
      const from = this.#held.length;
      this.unread = await performFinals(this.#parts);
      round = this.#held.slice(from);
    } while (this.unread > 0 && clients.nowMs() < end && !signal.aborted);
    this.#keep(round, []);
    if (this.unread === 0 && !signal.aborted)
      this.answer = await askCheckers(check.withoutModel(), this.#judged);
    if (this.isOpen)
      print(
        `This is a violation unless the system is still catching up: ${this.answer?.sentences[0] ?? 'see the checker'}`,
      );
    return round;
  }

  /**
   * Performs a further round, and returns undefined if it does not succeed. A round that only confirms an accepted
   * round is not compared across the nodes, and is limited to the test's rate.
   */
  async perform(): Promise<Events | undefined> {
    const from = this.#held.length;
    const parts = this.#parts;
    if (this.isAccepted)
      await pauseFor((1000 * this.#judged.filter(isAnswer).length) / parts.ratePerSecond, parts.signal);
    const unread = await performFinals(this.isAccepted ? { ...parts, compared: undefined } : parts);
    if (this.isAccepted) this.unread = unread;
    return unread > 0 || parts.signal.aborted ? undefined : this.#held.slice(from);
  }

  /**
   * Judges the history with `round` as its final operations. A checker that gives two different answers for the same
   * history keeps state, or depends on something other than its operations. Such a checker is not asked again, so from
   * then on only a lasting objection of another checker gives a verdict.
   */
  async judge(round: Events, taken: readonly OperationEvent[] = []): Promise<void> {
    const { check, report } = this.#parts;
    const checks = check.withoutModel();
    for (const one of checks.filter((each) => !this.#erratic.has(each))) {
      const again = await askCheckers([one.another()], [...this.#before, ...this.#judged]);
      if (!isDeepStrictEqual(again, await askCheckers([one], []))) this.#erratic.add(one);
    }
    const next = checks.map((one) => (this.#erratic.has(one) ? one : one.another()));
    const history = [...this.#before, ...this.#held.map(revisionOf(round, taken))];
    const answer = await askCheckers(
      next.filter((one) => !this.#erratic.has(one)),
      history,
    );
    if (this.#erratic.size > 0 && answer.count === 0) {
      report(this.isAccepted ? 'undecided' : 'unsettled', NOT_REPEATED);
      this.answer = undefined;
      return;
    }
    this.#keep(round, taken);
    check.replace(next);
    this.answer = answer;
  }

  #keep(round: Events, taken: readonly OperationEvent[]): void {
    this.revision = revisionOf(round, taken);
    this.#judged = this.#held.map(this.revision);
  }
}

/** Makes this round the final one. */
function revisionOf(round: Events, taken: readonly OperationEvent[]): typeof supersede {
  const kept = new Set(round);
  return (event) => (kept.has(event) ? withTaken(event, taken) : supersede(event));
}

/**
 * Ends once the checkers have accepted the final reads many times in a row, or still reject them after `patienceMs` without progress.
 * Equal results are judged once.
 */
async function repeatReads(
  parts: SettleParts,
  rounds: Rounds,
  first: Events,
  patienceMs: number,
): Promise<void> {
  const latest = parts.clients.nowMs() + MOST_PROLONGATION * patienceMs;
  let best = rounds.answer as CheckerAnswer;
  const patience = new Patience(patienceMs, parts.clients.nowMs, best.count);
  let results = resultsOf(first);
  let confirmation = new Confirmation();
  while (rounds.isOpen ? !patience.isOver : rounds.isAccepted && !confirmation.isComplete) {
    if (rounds.isOpen) {
      await wait(parts, PAUSE_MS);
      confirmation = new Confirmation();
    }
    const round = await rounds.perform();
    if (round === undefined && rounds.isAccepted) return;
    confirmation.add(performance.now());
    if (round === undefined || resultsOf(round) === results) continue;
    results = resultsOf(round);
    await rounds.judge(round);
    const { answer = best } = rounds;
    const isChanged = answer.count === best.count && !isDeepStrictEqual(answer, best);
    patience.observe(answer.count);
    if (isChanged && patience.endsAt < latest) patience.renew();
    if (answer.count <= best.count) best = answer;
  }
}

/**
 * Repeats final operations that are not known to be reads. Such operations may remove what they return, as a drain
 * does. An immediate repetition shows whether they do so, and a last repetition follows after `patienceMs`.
 */
async function repeatWrites(
  parts: SettleParts,
  rounds: Rounds,
  first: Events,
  patienceMs: number,
): Promise<void> {
  const { answer } = rounds;
  const second = await rounds.perform();
  await wait(parts, patienceMs);
  const last = await rounds.perform();
  if (second === undefined || last === undefined || resultsOf(last) === resultsOf(first)) return;
  let counted = chooseRounds(first, second, last);
  // The operation may be a drain after all. Jobs that ended between the first two rounds would have hidden that, but
  // the drain would be empty by now.
  if (counted === 'none' && (await isDrained(rounds, [...first, ...second, ...last]))) counted = 'joined';
  if (counted === 'first') return;
  await rounds.judge(last, counted === 'joined' ? [...first, ...second].filter(isAnswer) : []);
  if (counted === 'last' && rounds.isAccepted) await confirmWrites(rounds, first, last);
  if (counted === 'none' && rounds.isOpen && !isDeepStrictEqual(rounds.answer, answer))
    parts.report(
      'unsettled',
      "the final operations removed data while the system was still working; set the workload's convergenceMs",
    );
}

async function isDrained(rounds: Rounds, earlier: Events): Promise<boolean> {
  if (!earlier.filter(isAnswer).every(({ value }) => Array.isArray(value ?? []))) return false;
  const rest = await rounds.perform();
  return rest?.filter(isAnswer).flatMap(({ value }) => value ?? []).length === 0;
}

/**
 * Restores the violation if rejected and accepted results alternate. A single return of the rejected results is not
 * enough, since a drain may return to them once it is empty.
 */
async function confirmWrites(rounds: Rounds, rejected: Events, accepted: Events): Promise<void> {
  let relapse: Events | undefined;
  for (
    const confirmation = new Confirmation();
    !confirmation.isComplete;
    confirmation.add(performance.now())
  ) {
    const round = await rounds.perform();
    if (round === undefined) return;
    if (resultsOf(round) === resultsOf(rejected)) relapse = round;
    else if (relapse !== undefined && resultsOf(round) === resultsOf(accepted))
      return await rounds.judge(relapse);
  }
}

function performFinals({ clients, compared, signal }: SettleParts): Promise<number> {
  return clients.finalReads(signal, compared);
}

async function wait({ onWaiting, signal }: SettleParts, milliseconds: number): Promise<void> {
  onWaiting();
  await pauseFor(milliseconds, signal);
}

/** Marks an event of a superseded round of final operations as a read that the runner made for itself. */
function supersede(event: HistoryEvent): HistoryEvent {
  if (event.process === 'nemesis' || isCheckedApart(event)) return event;
  const { final: _, ...rest } = event;
  return { ...rest, comparison: 'early' };
}

function isAnswer(event: HistoryEvent): event is OperationEvent {
  return event.type === 'ok' && event.final === true && !isCheckedApart(event);
}

/** The results of a round, regardless of which process received each result. */
function resultsOf(round: Events): string {
  const results = round.filter(isAnswer).map(({ f, key, value }) => JSON.stringify([f, key, value]));
  return results.sort().join();
}

/**
 * Given three rounds of final operations, decides which results equal what a single round would have returned at the
 * time of the last round.
 */
function chooseRounds(...rounds: Events[]): 'first' | 'last' | 'joined' | 'none' {
  const answers = rounds.map((round) => round.filter(isAnswer).map(({ value }) => value));
  const [first = '', second = '', last = ''] = answers.map(canonical);
  if (first === second) return 'last';
  if (second === last && answers[2]?.flat().length === 0) return 'first';
  if (answers.flat().every((value) => Array.isArray(value ?? []))) {
    const [before = [], after = []] = answers.map((values) =>
      values.flatMap((value) => value ?? []).map(canonical),
    );
    const remaining = new Set(after);
    const latest = new Set(answers[2]?.flatMap((value) => value ?? []).map(canonical));
    if (before.length === 0 && !after.some((element) => latest.has(element))) return 'none';
    if (before.every((element) => remaining.has(element))) return 'last';
    if (after.length < before.length && !before.some((element) => remaining.has(element))) return 'joined';
  }
  // The first round has drained everything, and nothing new has arrived since.
  return second === last && second.length < first.length ? 'first' : 'none';
}

/** The answer of a drain, preceded by the items that its earlier calls have removed (`taken`). */
function withTaken(event: HistoryEvent, taken: readonly OperationEvent[]): HistoryEvent {
  if (!isAnswer(event)) return event;
  const earlier = taken.filter(({ f, key }) => f === event.f && key === event.key);
  return earlier.length === 0
    ? event
    : { ...event, value: [...earlier, event].flatMap(({ value }) => value ?? []) };
}
