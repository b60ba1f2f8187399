// Follows the jobs that a system accepts, and waits until they are done. The clients are paused while the runner
// checks, so that a worker that is slower than the clients can catch up. At growing intervals the clients send a few
// new jobs, because a job may be lost on a broken connection, or may be needed to wake a worker.
import { ChaosError, messageOf } from '../../../errors.ts';
import { pauseFor } from '../../../util/pause-for.ts';
import { formatDuration } from '../../../util/temporal.ts';
import { OperationPairing } from '../../history/completed-operation.ts';
import { isCheckedApart } from '../../history/event.ts';
import type { Recorder } from '../../history/recorder.ts';
import type { WorkWaits } from '../../nemesis/interface/nemesis.ts';
import type { RunView } from '../../view/run-view.ts';
import { RATE_LIMIT_MS } from '../../workloads/confirmation.ts';
import { untilView } from '../setup/until-view.ts';
import { Patience } from './patience.ts';
import type { Job, Read, Undone, WorkProbe } from './work-probes.ts';

/** A batch has `jobs` jobs, or fewer if the clients do not produce that many within `mostMs`. */
const BATCH = { jobs: 5, mostMs: 1500 };
const FIRST_HOLD_MS = 1000;
/** A read that fails is repeated less often, because a rate limit may also count the requests that it refuses. */
const POLL_MS = { least: 100, most: 1000, mostAfterError: 4000 };

export interface WorkParts {
  readonly probe: WorkProbe;
  readonly recorder: Recorder;
  readonly view: RunView;
  /** The clock of the waits. */
  readonly nowMs: () => number;
  /** Holds the clients while `step` runs. The step begins once the clients' open operations have ended. */
  readonly alone: <Result>(step: (read: Read) => Promise<Result>) => Promise<Result>;
  /** How long the workload allows its system to settle. */
  readonly convergenceMs: number;
  /**
   * How long to wait for all accepted work while it makes no progress. Undefined if the run does not wait for all work.
   */
  readonly backlogMs: number | undefined;
  /** Called with what the run waits for, and with undefined when the wait is over. */
  readonly onWaiting: (what: string | undefined, detail?: () => string) => void;
  readonly signal: AbortSignal;
}

/** The result of one check of the jobs, or the error of the read that failed. */
type Sight =
  | {
      /**
       * `all` describes all unfinished jobs. `earlier` counts the unfinished jobs that were accepted before the
       * batches.
       */
      readonly all: Undone;
      readonly earlier: number;
      /** Whether a whole batch is done. */
      readonly hasResumed: boolean;
    }
  | { readonly error: string };

export class AcceptedWork implements WorkWaits {
  readonly #parts: WorkParts;
  /** The jobs that are not known to be done. */
  #open: Job[] = [];
  #hasClients = true;
  /** When a read about the jobs was last answered. */
  #answeredAt = -Infinity;
  /**
   * How long the first jobs took, if that was longer than `convergenceMs` even without faults, as in a system that
   * processes jobs in batches. Otherwise 0.
   */
  #slowMs = 0;

  constructor(parts: WorkParts) {
    this.#parts = parts;
    const pairing = new OperationPairing();
    const writes = new Set<number>();
    parts.recorder.subscribe((event) => {
      if (isCheckedApart(event)) return;
      if (event.type === 'invoke' && parts.view.isWrite(event)) writes.add(event.index);
      const ended = pairing.add(event);
      if (ended !== undefined && writes.delete(ended.index) && ended.type === 'ok') this.#open.push(ended);
    });
  }

  /** Checks that jobs get done before the first fault. If they do not, resolves to a description of that work. */
  async calibrate(): Promise<string | undefined> {
    const { convergenceMs, backlogMs = 0 } = this.#parts;
    await this.#nextBatch();
    const begin = performance.now();
    let undone = await this.#await('all', convergenceMs);
    if (undone !== undefined && backlogMs > convergenceMs) {
      undone = await this.#await('all', backlogMs);
      this.#slowMs = performance.now() - begin;
    }
    return undone;
  }

  async awaitNew(timeoutMs: number): Promise<string | undefined> {
    // If jobs are slow, waiting after every fault would take too long. A stuck worker is still found by the wait before
    // each restart.
    return this.#slowMs > 0 ? undefined : await this.#await('new', timeoutMs);
  }

  async awaitAll(): Promise<string | undefined> {
    const { backlogMs } = this.#parts;
    return backlogMs === undefined ? undefined : await this.#await('all', backlogMs + this.#slowMs);
  }

  /**
   * Waits for the remaining jobs after the clients have stopped, since the final reads would report a waiting job as
   * lost. Any job that is still unfinished afterwards is left for the final reads to judge.
   */
  async awaitRest(): Promise<void> {
    this.#hasClients = false;
    const { backlogMs, view } = this.#parts;
    // A built-in workload repeats its final reads by itself.
    if (backlogMs === undefined && view.run?.options === undefined) await this.#await('all', 0);
    else await this.awaitAll();
  }

  async #await(wanted: 'new' | 'all', timeoutMs: number): Promise<string | undefined> {
    try {
      const undone = await this.#follow(wanted, Math.max(timeoutMs, this.#parts.convergenceMs));
      // Let the clients send new jobs, so that the services are busy when the next fault begins.
      if (undone === undefined && this.#hasClients) await this.#nextBatch();
      return this.#parts.signal.aborted ? undefined : undone;
    } finally {
      this.#parts.onWaiting(undefined);
    }
  }

  /** The deadline restarts whenever the number of unfinished earlier jobs falls. */
  async #follow(wanted: 'new' | 'all', patienceMs: number): Promise<string | undefined> {
    const { alone, signal, onWaiting, nowMs } = this.#parts;
    const batches: Job[][] = [];
    const patience = new Patience(patienceMs, nowMs);
    let sight: Sight | undefined;
    const isFailing = (): boolean => sight !== undefined && 'error' in sight;
    // The runner's own reads may have reached a rate limit, which says nothing about the jobs.
    const mayBeLimited = (): boolean =>
      isFailing() && nowMs() < Math.min(this.#answeredAt, patience.endsAt) + RATE_LIMIT_MS;
    const isOver = (): boolean => (patience.isOver && !mayBeLimited()) || signal.aborted;
    const longestPauseMs = (): number => (isFailing() ? POLL_MS.mostAfterError : POLL_MS.most);
    const isDone = async (read: Read, holdMs: number): Promise<boolean> => {
      const hold = new Patience(holdMs, nowMs);
      for (let pauseMs = POLL_MS.least; ; pauseMs = Math.min(2 * pauseMs, longestPauseMs())) {
        sight = await this.#look(read, batches);
        if ('all' in sight) {
          const { all, earlier, hasResumed } = sight;
          if (all.count === 0 || hasResumed) return true;
          // Keep holding the clients while the worker makes progress, because further jobs would only add to its
          // backlog.
          hold.observe(all.count);
          patience.observe(earlier);
        }
        if (isOver() || hold.isOver) return false;
        await pauseFor(pauseMs, signal);
      }
    };
    // When waiting for all jobs, hold the clients without a limit. New jobs cannot help earlier jobs that are waiting
    // for a retry.
    for (let holdMs = wanted === 'all' ? Infinity : FIRST_HOLD_MS; !isOver(); holdMs *= 2) {
      const batch = wanted === 'new' ? await this.#nextBatch() : [];
      if (batch.length > 0) batches.push(batch);
      // A different wait checks whether the system accepts work at all.
      if (wanted === 'new' && batches.length === 0) return undefined;
      onWaiting('accepted work to get done', () => describeProgress(sight, patience));
      if (await alone((read) => isDone(read, holdMs))) return undefined;
    }
    return sight && describe(sight, batches.flat().length, patienceMs);
  }

  async #look(read: Read, batches: readonly Job[][]): Promise<Sight> {
    try {
      const open = [...this.#open];
      const countUndone = await this.#parts.probe(open, async (operation) => {
        const result = await read(operation);
        this.#answeredAt = this.#parts.nowMs();
        return result;
      });
      const all = countUndone(open);
      if (all.count === 0) this.#open = this.#open.slice(open.length);
      const fresh = new Set(batches.flat());
      if (all.count === 0 || fresh.size === 0) return { all, earlier: all.count, hasResumed: false };
      const { count: earlier } = countUndone(open.filter((job) => !fresh.has(job)));
      return { all, earlier, hasResumed: batches.some((batch) => countUndone(batch).count === 0) };
    } catch (error) {
      if (error instanceof ChaosError) throw error;
      return { error: messageOf(error) };
    }
  }

  /** Lets the clients work, and returns the jobs that were both submitted and accepted during that time. */
  async #nextBatch(): Promise<Job[]> {
    const { recorder, signal, nowMs } = this.#parts;
    const [since, from] = [recorder.now(), this.#open.length];
    const batch = (): Job[] => this.#open.slice(from).filter(({ time }) => time >= since);
    await untilView(() => batch().length >= BATCH.jobs, BATCH.mostMs, signal, nowMs);
    return batch();
  }
}

function describeProgress(sight: Sight | undefined, patience: Patience): string {
  const jobs = sight !== undefined && 'all' in sight ? `${sight.all.count} not done, ` : '';
  return jobs + patience.describe();
}

function describe(sight: Sight, newJobs: number, patienceMs: number): string {
  const waited = formatDuration(patienceMs);
  if ('error' in sight)
    return `the read that shows which jobs are done kept failing for ${waited}, most recently with "${sight.error}"`;
  const { example } = sight.all;
  const what = newJobs === 0 ? 'accepted work was' : `${newJobs} jobs that were accepted afterwards were`;
  return `${what} not done in ${waited}${example === undefined ? '' : ` (${example})`}`;
}
