import { z } from 'zod';

const MAX_JOBS = 10_000;

const COMMAND = z.discriminatedUnion('type', [
  z.object({ type: z.literal('enqueue'), payload: z.string().max(1000) }),
  z.object({ type: z.literal('claim'), visibilityMs: z.int().min(1).max(86_400_000) }),
  z.object({ type: z.literal('complete'), id: z.string().max(20), attempt: z.int().min(1) }),
]);

/** The replicated state. It does no I/O, and knows the time only from the log. */
export class JobQueue {
  /** The number of jobs that have ever been enqueued. It provides the ids of new jobs. */
  enqueued = 0;
  /** The open jobs by id, in the order in which they are offered. */
  jobs = new Map();

  /** @param {unknown} command */
  validate(command) {
    const { error } = COMMAND.safeParse(command);
    if (error) throw new Error(z.prettifyError(error));
  }

  /**
   * @param {z.infer<typeof COMMAND>} command
   * @param {import('@seaworthy/replica').ApplyContext} context
   */
  apply(command, context) {
    switch (command.type) {
      case 'enqueue':
        return this.#enqueue(command.payload);
      case 'claim':
        return this.#claim(command.visibilityMs, context.time);
      case 'complete':
        return this.#complete(command.id, command.attempt);
    }
  }

  snapshot() {
    return { enqueued: this.enqueued, jobs: [...this.jobs] };
  }

  /** @param {ReturnType<JobQueue['snapshot']>} snapshot */
  restore(snapshot) {
    this.enqueued = snapshot.enqueued;
    this.jobs = new Map(snapshot.jobs);
  }

  inspect() {
    return { enqueued: this.enqueued, jobs: [...this.jobs.values()] };
  }

  /** @param {string} payload */
  #enqueue(payload) {
    if (this.jobs.size >= MAX_JOBS) return { error: 'the queue is full' };
    const id = String(++this.enqueued);
    this.jobs.set(id, { id, payload, attempt: 0, visibleAt: 0 });
    return { id };
  }

  /**
   * @param {number} visibilityMs
   * @param {number} now
   */
  #claim(visibilityMs, now) {
    for (const job of this.jobs.values()) {
      if (job.visibleAt > now) continue;
      const claimed = { ...job, attempt: job.attempt + 1, visibleAt: now + visibilityMs };
      // The job moves to the back, so that a job that always fails does not hold up the others.
      this.jobs.delete(job.id);
      this.jobs.set(job.id, claimed);
      return { job: claimed };
    }
    return { job: null };
  }

  /**
   * The attempt is a fencing token: a worker whose job has been claimed again cannot complete it.
   * @param {string} id
   * @param {number} attempt
   */
  #complete(id, attempt) {
    return { completed: this.jobs.get(id)?.attempt === attempt && this.jobs.delete(id) };
  }
}
