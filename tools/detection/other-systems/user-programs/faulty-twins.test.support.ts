// A runner that suppressed violations would pass every test that expects VALID. Each form that a user's own checker can
// take therefore has a faulty twin. The twin runs a workload with such a checker against `programs/twins/server.mjs`,
// and the checker must reject that run.

export interface FaultyTwin {
  readonly name: string;
  /** The module with the checker, relative to `programs/twins`. Unless it is a test file, it exports `createWorkload`. */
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
    name: "the manual's test file",
    file: new URL('../../../../packages/chaos/examples/tags/test.mjs', import.meta.url).href,
    isTestFile: true,
    check: 'tags',
    isSlow: true,
  },
  {
    name: 'a final read',
    file: '../passing/c-sleeps-until-a-deadline/workload.ts',
    check: 'numbers',
    isSlow: true,
  },
  { name: 'checkers with state', file: './tickets-workload.ts', check: 'noTicketTwice', isSlow: false },
  { name: 'a final drain', file: './items-workload.ts', check: 'items', isSlow: true },
  { name: 'a generator with state', file: './write-once-workload.ts', check: 'write-once', isSlow: true },
  ...['read', 'audit', 'drain'].map((final) => ({
    name: `jobs with a final ${final}`,
    file: './jobs-workload.ts',
    argument: final,
    check: 'jobs',
    isSlow: true,
  })),
];
