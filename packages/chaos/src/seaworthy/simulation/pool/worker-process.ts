import { fileURLToPath } from 'node:url';

import { Child } from '../../../runner/environment/process/child.ts';
import { removeAtExit } from '../../../runner/environment/process/cleanup/remove-at-exit.ts';
import { ProcessTree } from '../../../runner/environment/process/process-tree.ts';
import { PROGRESS } from './serve-jobs.ts';

/** Several times the memory that a run needs, but small enough for one worker per core. */
const HEAP_MIB = 1_024;
/** How many characters at the end of a worker's stderr are kept for the error message. */
const STDERR_TAIL_LENGTH = 4_000;

const RUNS_FROM_SOURCE = import.meta.url.endsWith('.ts');

/**
 * The worker program of this package: the source file if this module runs from source, and otherwise the built file.
 */
export const WORKER = fileURLToPath(
  new URL(RUNS_FROM_SOURCE ? './worker.ts' : './worker.js', import.meta.url),
);

/** A worker ended, or was ended, before it answered. */
export class WorkerLostError extends Error {
  override readonly name = 'WorkerLostError';
  readonly code = 'worker_lost';
  readonly retryable = false;
}

interface OpenJob<Answer> {
  readonly resolve: (answer: Answer) => void;
  readonly reject: (error: Error) => void;
  readonly timer: NodeJS.Timeout;
}

/** One child process that does jobs, see `serve-jobs.ts`. */
export class WorkerProcess<Job extends object, Answer> {
  readonly #child: Child;
  #open: OpenJob<Answer> | null = null;
  #ended = false;

  /**
   * `heapMib` is the heap limit. `detached` gives the process its own session, and so its own CPU share; it
   * still exits with this process.
   */
  constructor(program: string, heapMib: number = HEAP_MIB, detached = false) {
    const flags = [
      `--max-old-space-size=${heapMib}`,
      // Most objects of a run are short-lived.
      '--max-semi-space-size=32',
      // Avoid full garbage collections, which short-lived buffers would trigger. They would also flush bytecode that
      // the next run needs.
      '--heap-growing-percent=400',
      '--no-flush-bytecode',
      // There are as many workers as cores, so GC threads would only compete with them.
      '--single-threaded-gc',
      ...(RUNS_FROM_SOURCE ? ['--conditions', '@seaworthy/source'] : []),
    ];
    this.#child = new Child([process.execPath, ...flags, program], {
      detached,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
      stderrLength: STDERR_TAIL_LENGTH,
    });
    // Kill the worker when this process exits. A worker notices that its parent has gone only between two steps, so a
    // worker that is stuck in a step would never exit.
    const { pid } = this.#child;
    if (pid !== undefined)
      this.#child.process.once('exit', removeAtExit({ kind: 'processes', tree: ProcessTree.of(pid).record }));
    this.#child.process.on('message', (message: Answer | typeof PROGRESS) => {
      if (message === PROGRESS) this.#open?.timer.refresh();
      else this.#settle()?.resolve(message);
    });
    void this.#child.ended.then(({ code, signal, error }) =>
      this.#lose(
        error?.message ??
          (signal === null ? `ended with exit code ${code ?? '?'}` : `was ended by ${signal}`),
      ),
    );
  }

  /** Whether the process is gone and takes no more jobs. */
  get ended(): boolean {
    return this.#ended;
  }

  /** Rejects with a {@link WorkerLostError} if the process ends first, or gives no sign of progress for `limitMs`. */
  async do(job: Job, limitMs: number): Promise<Answer> {
    const timer = setTimeout(() => this.end(`made no progress for ${Math.round(limitMs / 1000)} s`), limitMs);
    const answered = new Promise<Answer>((resolve, reject) => (this.#open = { resolve, reject, timer }));
    this.#child.process.send(job, (error) => {
      if (error !== null) this.end(`could not be sent its job: ${error.message}`);
    });
    try {
      return await answered;
    } finally {
      clearTimeout(timer);
    }
  }

  end(reason: string): void {
    this.#child.kill();
    this.#lose(reason);
  }

  #lose(reason: string): void {
    this.#ended = true;
    const words = this.#child.stderr;
    this.#settle()?.reject(new WorkerLostError(`the worker ${reason}${words === '' ? '' : `\n${words}`}`));
  }

  #settle(): OpenJob<Answer> | null {
    const open = this.#open;
    this.#open = null;
    return open;
  }
}
