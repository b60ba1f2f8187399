// The ways to see whether the jobs that an application has accepted are done: as the workload's `done` says, by its own checker
// and final reads, or by the growth of a counter.
import { ChaosError, messageOf } from '../../../errors.ts';
import { checkersOf } from '../../checkers/checkers-of.ts';
import { isOperation } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { HistoryEvent, OperationEvent } from '../../history/event.ts';
import type { Json, Operation } from '../../history/operation.ts';
import type { Recorder } from '../../history/recorder.ts';
import { DEFAULT_READS, isReadOnlyTransaction } from '../../history/writes.ts';
import { builtInOptions } from '../../workloads/built-in.ts';
import { listFinal } from '../../workloads/start-final.ts';
import type { Done, Workload } from '../../workloads/workload.ts';
import type { CheckerAnswer } from './checker-answer.ts';
import type { SecondInstance } from './second-instance.ts';

/** A write that the application has acknowledged. */
export type Job = CompletedOperation;

/** Performs a read outside the history. Rejects if it does not succeed. */
export type Read = (operation: Operation) => Promise<Json>;

export interface Undone {
  readonly count: number;
  /** A sentence about one of them. */
  readonly example?: string | undefined;
  /** Set if the probe has not yet shown that it would notice one. */
  readonly mayBeBlind?: boolean;
}

/** Reads the state of the `open` jobs. The result tells how many of some of them are not done. */
export type WorkProbe = (
  open: readonly Job[],
  read: Read,
) => Promise<(jobs: readonly Job[]) => Promise<Undone>>;

/** The workload's checker cannot tell, or can no longer tell, which jobs are done. The message says why. */
export class UnfitChecker extends Error {}

/** Whether nothing but the workload's own checker can tell that a job is done. */
export function needsChecker(workload: Workload): boolean {
  return workload.done === undefined && builtInOptions(workload) === undefined;
}

/** Undefined for a built-in workload whose writes are done when they are acknowledged. */
export function probeOf(
  workload: Workload,
  recorder: Recorder,
  second: SecondInstance | undefined,
): WorkProbe | undefined {
  if (workload.done !== undefined) return byDone(workload.done, workload.name);
  const options = builtInOptions(workload);
  if (options === undefined) return byChecker(workload, recorder, second);
  if (workload.convergenceMs === undefined || options['consistency'] === 'linearizable') return undefined;
  if (workload.name === 'counter') return byCounter();
  return unfit(`no read of the workload ${workload.name} shows a job`);
}

function unfit(why: string): WorkProbe {
  return () => Promise.reject(new UnfitChecker(why));
}

/**
 * A counter does not tell which adds it has. An add is taken for done once the counter has grown, since the last read before that add,
 * by as much as the adds that were accepted from then up to it. What it lacks beyond that is put down to the oldest adds.
 */
function byCounter(): WorkProbe {
  const counters = new Map<string, { accepted: number; lastRead: number }>();
  const wanted = new WeakMap<Job, number>();
  return async (open, read) => {
    const undone = new Set<Job>();
    for (const key of new Set(open.map((job) => job.key))) {
      const counter = counters.get(key) ?? { accepted: 0, lastRead: 0 };
      counters.set(key, counter);
      const adds = open.filter((job) => job.key === key);
      const fresh = adds.filter((job) => !wanted.has(job));
      for (const [at, job] of fresh.entries()) wanted.set(job, counter.lastRead + at + 1);
      counter.accepted += fresh.length;
      counter.lastRead = Number(await read({ f: 'read', key }));
      const late = adds.filter((job) => counter.lastRead < (wanted.get(job) ?? 0));
      for (const job of [...new Set([...late, ...adds])].slice(
        0,
        Math.max(0, counter.accepted - counter.lastRead),
      ))
        undone.add(job);
    }
    return (jobs) => Promise.resolve({ count: jobs.filter((job) => undone.has(job)).length });
  };
}

function byDone({ ask, when }: Done, name: string): WorkProbe {
  const guarded = <Result>(act: () => Result): Result => {
    try {
      return act();
    } catch (cause) {
      throw new ChaosError('bad_test', `\`done\` of the workload ${name} failed: ${messageOf(cause)}`, {
        cause,
      });
    }
  };
  const readOf = (job: Job): Operation | undefined => {
    const operation = (typeof ask === 'function' ? ask(job) : ask) ?? undefined;
    if (operation === undefined || isOperation(operation)) return operation;
    throw new TypeError('ask() must return an operation, or undefined for a write that is no job');
  };
  const isDone = (result: Json, job: Job): boolean => {
    const answer: unknown = when(result, job);
    if (!(answer instanceof Promise)) return Boolean(answer);
    answer.catch(() => undefined);
    throw new TypeError('when() must not be asynchronous');
  };
  return async (open, read) => {
    const results = new Map<string, Json>();
    const undone = new Set<Job>();
    for (const job of open) {
      const operation = guarded(() => readOf(job));
      if (operation === undefined) continue;
      const id = JSON.stringify(operation);
      if (!results.has(id)) results.set(id, await read(operation));
      if (!guarded(() => isDone(results.get(id) as Json, job))) undone.add(job);
    }
    return (jobs) => {
      const left = jobs.filter((job) => undone.has(job));
      const [first] = left;
      const example = first && [first.f, first.key, JSON.stringify(first.value)].filter(Boolean).join(' ');
      return Promise.resolve({ count: left.length, example: example && `${example} is not done` });
    };
  };
}

/**
 * The checker gets the history so far, with the reads as its final ones. A job counts as undone if the checker objects to its
 * acknowledgement, and not to an unknown outcome in its place, so that other violations do not count.
 */
function byChecker(workload: Workload, recorder: Recorder, second: SecondInstance | undefined): WorkProbe {
  if (checkersOf(workload).every(({ model }) => model !== undefined)) return unfit('its checker has a model');
  if (second === undefined) return unfit('there is no second instance of the test to ask');
  const check = statelessCheck(second);
  let firstReads: Reads | undefined;
  let mayBeBlind = true;
  return async (open, read) => {
    if (!recorder.isComplete) throw new UnfitChecker('the history is too long to check it again and again');
    // A first history without jobs would not show that a checker keeps state.
    if (open.length === 0) return () => Promise.resolve({ count: 0, mayBeBlind });
    const history = [...recorder.events];
    const reads: Reads = [];
    for (const operation of await finalReadsOf(workload, history, second))
      reads.push([operation, await read(operation)]);
    const checkWith = (jobs: readonly Job[]): Promise<CheckerAnswer> =>
      check(withFinals(withUnknown(history, open, new Set(jobs)), reads, workload.name));
    // A checker that learns of the jobs from its clients knows none in this instance, and accepts even reads from before them.
    if (mayBeBlind && firstReads !== undefined)
      mayBeBlind =
        (await second.check(withFinals(history, firstReads, workload.name)).catch(() => undefined))?.count ===
        0;
    firstReads ??= reads;
    let withNone: Promise<CheckerAnswer> | undefined;
    return async (jobs) => {
      const found = await checkWith(jobs);
      if (found.count === 0) return { count: 0, mayBeBlind };
      const others = await (withNone ??= checkWith([]));
      const example = found.sentences.find((sentence) => !others.sentences.includes(sentence));
      const count = Math.max(0, found.count - others.count);
      mayBeBlind = count === 0;
      return { count, mayBeBlind, example: example?.replace(/\.$/, '') };
    };
  };
}

type Reads = (readonly [Operation, result: Json])[];

function withFinals(history: readonly HistoryEvent[], reads: Reads, workload: string): HistoryEvent[] {
  const { index, time } = history.at(-1) as HistoryEvent;
  const finals = reads.flatMap(([{ f, key = '', value = null }, result], at): HistoryEvent[] => {
    const head = { time, process: 0, f, key, workload, final: true };
    return [
      { ...head, index: index + 2 * at + 1, type: 'invoke', value },
      { ...head, index: index + 2 * at + 2, type: 'ok', value: result },
    ];
  });
  return [...history, ...finals];
}

/** After each history the first one is checked again, which is short. A checker with state would judge it otherwise. */
function statelessCheck(
  second: SecondInstance,
): (history: readonly HistoryEvent[]) => Promise<CheckerAnswer> {
  let first: { readonly history: readonly HistoryEvent[]; readonly answer: CheckerAnswer } | undefined;
  const check: SecondInstance['check'] = (history) => second.check(history).catch(() => undefined);
  return async (history) => {
    const answer = await check(history);
    if (answer === undefined)
      throw new UnfitChecker('its checker fails, or is too slow, before the end of the run');
    first ??= { history, answer };
    if ((await check(first.history))?.count === first.answer.count) return answer;
    throw new UnfitChecker('its checker keeps state between calls');
  };
}

async function finalReadsOf(
  { final = [], reads = DEFAULT_READS }: Workload,
  history: readonly HistoryEvent[],
  second: SecondInstance,
): Promise<readonly Operation[]> {
  const keys = new Set(history.flatMap((event) => (event.process === 'nemesis' ? [] : event.key || [])));
  const listed =
    typeof final === 'function' ? await second.listFinal([...keys]).catch(() => undefined) : listFinal(final);
  if (listed?.length && listed.every((one) => reads.includes(one.f) || isReadOnlyTransaction(one)))
    return listed;
  throw new UnfitChecker('its final operations are no list of reads');
}

/** The history in which the `open` jobs, less those that stay `acknowledged`, have an unknown outcome. */
function withUnknown(
  history: readonly HistoryEvent[],
  open: readonly Job[],
  acknowledged: ReadonlySet<Job>,
): HistoryEvent[] {
  const unknown = new Map(open.filter((job) => !acknowledged.has(job)).map((job) => [job.endIndex, job]));
  return history.map((event) => {
    const job = unknown.get(event.index);
    return job === undefined ? event : { ...(event as OperationEvent), type: 'info', value: job.value };
  });
}
