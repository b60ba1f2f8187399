/**
 * Mistakes that authors of replicated services make, as changes to the job queue: `[correct, mistaken]`.
 * @type {Record<string, { file: string, changes: [string, string][] }>}
 */
export const MISTAKES = {
  'forgotten-field': {
    file: 'queue.mjs',
    changes: [
      ['return { enqueued: this.enqueued, jobs: [...this.jobs] };', 'return { jobs: [...this.jobs] };'],
      ['this.enqueued = snapshot.enqueued;', ''],
    ],
  },
  // An object lists keys that look like integers in ascending order, not in the order of insertion.
  'iteration-order': {
    file: 'queue.mjs',
    changes: [
      ['jobs: [...this.jobs] }', 'jobs: Object.fromEntries(this.jobs) }'],
      ['new Map(snapshot.jobs)', 'new Map(Object.entries(snapshot.jobs))'],
    ],
  },
  'local-time': {
    file: 'queue.mjs',
    changes: [['command.visibilityMs, context.time)', 'command.visibilityMs, Date.now())']],
  },
  'retry-without-session': {
    file: 'service.mjs',
    changes: [['propose(command, { session, sequence, timeoutMs })', 'propose(command, { timeoutMs })']],
  },
  'read-without-read': {
    file: 'service.mjs',
    changes: [
      ['await replica.read((queue) => queue.inspect(), { timeoutMs })', 'replica.stateMachine.inspect()'],
    ],
  },
};
