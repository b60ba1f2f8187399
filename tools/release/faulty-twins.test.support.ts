// A runner that suppressed violations would pass every test that expects VALID. Each released program with its own
// checker therefore has a faulty twin. The twin runs the same workload against `programs/twins/server.mjs`, and the
// checker must reject that run.

export interface FaultyTwin {
  readonly name: string;
  /** The module with the checker, relative to `programs/`. Unless it is a test file, it exports `createWorkload`. */
  readonly file: string;
  /** The twin of a test file is run through the command. Any other twin is run through the library. */
  readonly isTestFile?: true;
  /** Passed to `createWorkload`. */
  readonly argument?: string;
  /** The name of the checker in the results. */
  readonly check: string;
  readonly isSlow: boolean;
}

export const FAULTY_TWINS: readonly FaultyTwin[] = [
  {
    name: '0.1.0-f4369ab/test-file',
    file: '0.1.0-f4369ab/test-file/test.mjs',
    isTestFile: true,
    check: 'tags',
    isSlow: true,
  },
  {
    name: '0.2.0/c-sleeps-until-a-deadline',
    file: '0.2.0/c-sleeps-until-a-deadline/workload.ts',
    check: 'numbers',
    isSlow: true,
  },
  {
    name: '0.2.0/checkers-with-state',
    file: '0.2.0/support/tickets-workload.ts',
    check: 'noTicketTwice',
    isSlow: false,
  },
  { name: '0.2.0/final-drain', file: '0.2.0/support/items-workload.ts', check: 'items', isSlow: true },
  {
    name: '0.2.0/manual-runner-examples',
    file: '0.2.0/manual-runner-examples/tags/test.mjs',
    isTestFile: true,
    check: 'tags',
    isSlow: true,
  },
  {
    name: '0.2.0/own-fault-and-generator',
    file: '0.2.0/support/write-once-workload.ts',
    check: 'write-once',
    isSlow: true,
  },
  ...['read', 'audit', 'drain'].map((final) => ({
    name: `0.3.0/work-after-the-clients (${final})`,
    file: '0.3.0/support/jobs-workload.ts',
    argument: final,
    check: 'jobs',
    isSlow: true,
  })),
];
