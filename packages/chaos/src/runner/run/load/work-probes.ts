// Probes that find out whether the jobs that a system has accepted are done. They use either the workload's `done` or
// the growth of a counter.
import { ChaosError, messageOf } from '../../../errors.ts';
import { isOperation } from '../../generators/generator.ts';
import type { CompletedOperation } from '../../history/completed-operation.ts';
import type { Json, Operation } from '../../history/operation.ts';
import { builtInOptions } from '../../workloads/built-in.ts';
import { isDoneWhenAcknowledged, type Done, type Workload } from '../../workloads/workload.ts';

/** A write that the system has acknowledged. */
export type Job = CompletedOperation;

/** Performs a read outside the history. Rejects if it does not succeed. */
export type Read = (operation: Operation) => Promise<Json>;

export interface Undone {
  readonly count: number;
  /** A sentence about one of them. */
  readonly example?: string | undefined;
}

/** Reads the state of the `open` jobs. Resolves to a function that counts the unfinished jobs in any subset of them. */
export type WorkProbe = (open: readonly Job[], read: Read) => Promise<(jobs: readonly Job[]) => Undone>;

/** Returns undefined if the runner knows no read that shows whether a job is done. */
export function probeOf(workload: Workload): WorkProbe | undefined {
  if (workload.done !== undefined && !isDoneWhenAcknowledged(workload))
    return byDone(workload.done, workload.name);
  return workload.name === 'counter' && builtInOptions(workload) !== undefined ? byCounter() : undefined;
}

/**
 * A counter does not show which adds it includes, so the probe infers that from its growth. For each add, take the last
 * read before that add, and count the adds that were accepted from that read up to and including this add. The add is
 * done once the counter has grown by this count since that read. If the counter falls short by more than this rule
 * explains, the oldest adds count as not done.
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
    return (jobs) => ({ count: jobs.filter((job) => undone.has(job)).length });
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
    throw new TypeError('ask() must return an operation, or undefined for a write that is not a job');
  };
  const isDone = (result: Json, job: Job): boolean => {
    const answer: unknown = when(result, job);
    if (!(answer instanceof Promise)) return Boolean(answer);
    answer.catch(() => undefined);
    throw new TypeError('when() must not be asynchronous');
  };
  // With one read for each job, asking again about finished jobs could use up a rate limit before the last job is reached.
  const finished = new WeakSet<Job>();
  return async (open, read) => {
    const results = new Map<string, Json>();
    const undone = new Set<Job>();
    for (const job of open.filter((one) => !finished.has(one))) {
      const operation = guarded(() => readOf(job));
      if (operation === undefined) continue;
      const id = JSON.stringify(operation);
      if (!results.has(id)) results.set(id, await read(operation));
      (guarded(() => isDone(results.get(id) as Json, job)) ? finished : undone).add(job);
    }
    return (jobs) => {
      const left = jobs.filter((job) => undone.has(job));
      const [first] = left;
      const example = first && [first.f, first.key, JSON.stringify(first.value)].filter(Boolean).join(' ');
      return { count: left.length, example: example && `${example} is not done` };
    };
  };
}
