/** This is an environment variable, because some suites start their runs in other processes. */
export const THOROUGH = 'SEAWORTHY_TEST_DETECT_THOROUGH';

export function isThorough(): boolean {
  return process.env[THOROUGH] === 'true';
}

/** The environment variable for the time limit of each run, in seconds. */
export const TIME_LIMIT = 'SEAWORTHY_TEST_DETECT_TIME_LIMIT';

export function timeLimit(): number | undefined {
  return Number(process.env[TIME_LIMIT]) || undefined;
}
