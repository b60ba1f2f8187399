// The errors that only the runner's clock causes, as programs print them.

/**
 * libfaketime makes a deadline of the monotonic clock invalid, as in `clock_nanosleep` and Python's sleep. A child process
 * with Node.js's permission model inherits the runner's clock module, but may not read it.
 */
export const OF_CLOCK: RegExp =
  /(?<=sleep\(.*\n(?:[ ~^]*\n)?)OSError: \[Errno 22\]|clock_nanosleep\b.*(?:Invalid argument|EINVAL)|resource: '.*wall-clock-shim\.cjs'/;

/** One of Python's reports of an exception, or else one line. */
const REPORT = /^(?:Exception in thread .*\n)?Traceback.*\n(?:[ \t].*\n)*.*|^.+/gm;

/** An indented line of a report that is not a frame. It is source code, or what another thread logged meanwhile. */
const INSIDE_REPORT = /(?<=\n)(?! {2}File ")[ \t].*/g;

/** The log without those errors and their frames. */
export function withoutClockErrors(log: string): string {
  return log.replaceAll(REPORT, (report) =>
    OF_CLOCK.test(report) ? (report.match(INSIDE_REPORT) ?? []).join('\n') : report,
  );
}
