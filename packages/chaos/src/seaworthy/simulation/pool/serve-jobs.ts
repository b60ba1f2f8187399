import { closeSync, openSync, writeSync } from 'node:fs';

import { messageOf } from '../../../errors.ts';
import type { Answer, Engine, Job } from './protocol.ts';

/** The trace is buffered up to this size. */
const TRACE_BUFFER = 64 * 1024;

/** Makes this process a worker that runs plans. */
export function serveJobs(engine: Engine): void {
  serveParent((job: Job, onProgress) => answer(engine, job, onProgress));
}

/** A worker's heartbeat during a job. */
export const PROGRESS = 'progress';

/**
 * Makes this process a worker. It runs the jobs that its parent sends, one at a time, and exits when the parent does.
 */
export function serveParent<Job, Reply extends object>(
  answer: (job: Job, onProgress: () => void) => Promise<Reply>,
): void {
  const onProgress = (): void => void process.send?.(PROGRESS);
  // A terminal sends Ctrl-C to the parent and its workers alike; only the parent decides when workers exit.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => undefined);
  process.on('disconnect', () => process.exit(0));
  process.on('message', (job: Job) => {
    // After an event handler, Node runs `nextTick` callbacks before promise callbacks. Inside a promise callback, the
    // order is reversed. Always start from a promise, so that a run does not depend on how it was called.
    void Promise.resolve()
      .then(() => answer(job, onProgress))
      .then((reply) => process.send?.(reply));
  });
}

async function answer(engine: Engine, { id, plan, traceFile }: Job, onProgress: () => void): Promise<Answer> {
  try {
    if (traceFile === null) return { id, result: await engine(plan, { onProgress }) };
    const file = new TraceFile(traceFile);
    try {
      return { id, result: await engine(plan, { trace: (line) => file.write(line), onProgress }) };
    } finally {
      file.close();
    }
  } catch (error) {
    return { id, error: error instanceof Error ? (error.stack ?? error.message) : messageOf(error) };
  }
}

/**
 * A trace file that is written while the run is in progress, so that even a run which kills its worker leaves a trace.
 */
class TraceFile {
  readonly #file: number;
  #buffer = '';

  constructor(path: string) {
    this.#file = openSync(path, 'w');
  }

  write(line: string): void {
    this.#buffer += `${line}\n`;
    if (this.#buffer.length >= TRACE_BUFFER) this.#flush();
  }

  close(): void {
    this.#flush();
    closeSync(this.#file);
  }

  #flush(): void {
    writeSync(this.#file, this.#buffer);
    this.#buffer = '';
  }
}
