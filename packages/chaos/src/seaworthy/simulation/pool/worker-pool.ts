import type { Plan, RunResult } from '../plan.ts';
import type { Answer, Job } from './protocol.ts';
import { WORKER, WorkerLostError, WorkerProcess } from './worker-process.ts';

/**
 * A run is aborted if its virtual time does not advance for this long. The limit is generous, because a busy computer
 * can take a minute to load the worker.
 */
const LIMIT_MS = 300_000;

export interface WorkerPoolOptions {
  /** The maximum number of processes. */
  readonly size: number;
  /** The worker program. Default: the worker of this package. */
  readonly program?: string;
  /** Milliseconds without progress after which a run is given up. Default: five minutes. */
  readonly limitMs?: number;
  /** The heap limit of each process, in MiB. Default 1024. */
  readonly heapMib?: number;
}

/** The outcome of a submitted run: a result, a crash with its reason, or abandoned by `close`. */
export type Outcome =
  | { readonly type: 'result'; readonly result: RunResult }
  | { readonly type: 'crash'; readonly reason: string }
  | { readonly type: 'abandoned' };

interface Task {
  readonly plan: Plan;
  readonly traceFile: string | null;
  readonly settle: (outcome: Outcome) => void;
}

/**
 * Runs plans in worker processes, so that a run that crashes or hangs costs only its own process. Workers are
 * started on demand and reused.
 */
export class WorkerPool {
  readonly #options: WorkerPoolOptions;
  readonly #idle: WorkerProcess<Job, Answer>[] = [];
  readonly #busy = new Set<WorkerProcess<Job, Answer>>();
  readonly #urgent: Task[] = [];
  readonly #waiting: Task[] = [];
  #jobs = 0;
  #closed = false;

  constructor(options: WorkerPoolOptions) {
    this.#options = options;
  }

  /** Runs a plan, and never rejects. An urgent run starts before all other queued runs. */
  run(
    plan: Plan,
    { traceFile = null, urgent = false }: { traceFile?: string | null; urgent?: boolean } = {},
  ): Promise<Outcome> {
    return new Promise((settle) => {
      (urgent ? this.#urgent : this.#waiting).push({ plan, traceFile, settle });
      this.#dispatch();
    });
  }

  /** Kills all workers. Unfinished runs, and runs submitted later, are abandoned. */
  close(): void {
    this.#closed = true;
    for (const worker of [...this.#idle, ...this.#busy]) worker.end('was no longer needed');
    this.#idle.length = 0;
    this.#dispatch();
  }

  #dispatch(): void {
    while (this.#closed || this.#busy.size < this.#options.size) {
      const task = this.#urgent.shift() ?? this.#waiting.shift();
      if (task === undefined) return;
      if (this.#closed) task.settle({ type: 'abandoned' });
      else void this.#execute(task);
    }
  }

  async #execute({ plan, traceFile, settle }: Task): Promise<void> {
    const worker = this.#takeWorker();
    this.#busy.add(worker);
    const { limitMs = LIMIT_MS } = this.#options;
    const outcome = await worker
      .do({ id: ++this.#jobs, plan, traceFile }, limitMs)
      .then((answer): Outcome =>
        'result' in answer
          ? { type: 'result', result: answer.result }
          : { type: 'crash', reason: answer.error },
      )
      .catch((error: unknown): Outcome => {
        if (!(error instanceof WorkerLostError)) throw error;
        return this.#closed ? { type: 'abandoned' } : { type: 'crash', reason: error.message };
      });
    this.#busy.delete(worker);
    if (!worker.ended) this.#idle.push(worker);
    settle(outcome);
    this.#dispatch();
  }

  #takeWorker(): WorkerProcess<Job, Answer> {
    for (;;) {
      const worker = this.#idle.pop();
      if (worker === undefined)
        return new WorkerProcess(this.#options.program ?? WORKER, this.#options.heapMib);
      if (!worker.ended) return worker;
    }
  }
}
