/** Where distributions keep libfaketime, as patterns for `sh`. */
export const LIBFAKETIME_PATTERNS: string = ['/usr/lib/*', '/usr/lib64', '/usr/lib', '/usr/local/lib']
  .map((folder) => `${folder}/faketime/libfaketime.so.1`)
  .join(' ');

/** A reason for skipping clock faults names this command if it would help. The summary of a run repeats such reasons. */
export const INSTALL_LIBFAKETIME = 'apt-get install libfaketime';

/** Texts to replace in the library. It no longer intercepts the functions whose names they change. */
export type Renamings = readonly (readonly [string, string])[];

/**
 * While a thread waits in `epoll_wait`, `poll`, `select` or one of their variants, libfaketime shows its signal handlers the real
 * clock. PostgreSQL then postpones its timeouts by the offset. The library needs these functions only for rates, which the runner
 * never sets, so every node gets a copy without them.
 */
export const WAITS: Renamings = [
  ['poll', 'Poll'],
  ['select', 'Select'],
];

/**
 * libfaketime 0.9.10 treats every absolute deadline of these functions as a deadline on the wall clock. A sleep on the
 * monotonic clock, such as Python's `time.sleep`, then fails. A copy of the library without these functions has the
 * opposite defect: a deadline on the wall clock ignores the offset. That defect shows only during a clock fault, so no
 * trial start would detect it. The functions therefore stay intercepted by default.
 */
export const RENAMED: Renamings = [
  ['clock_nanosleep', 'Clock_nanosleep'],
  ['timerfd_settime', 'Timerfd_settime'],
];

/** The script that copies `$2` into the folder `$1` or `$3`, and prints the first copy that loads: a filesystem may forbid programs. */
export function copyLibrary(name: string, renamings: Renamings): string {
  return `umask 022
for folder in "$1" "$3"; do
  copy=$folder/libfaketime-${name}.so.1
  { [ -O "$folder" ] || mkdir "$folder"; } &&
    LC_ALL=C sed '${renamings.map(([from, to]) => `s/${from}/${to}/g`).join(';')}' "$2" >"$copy" &&
    LD_PRELOAD=$copy FAKETIME=+0 grep -q " r-xp .*$copy" /proc/self/maps && printf %s "$copy" && break
done 2>/dev/null; true`;
}

/** A process reads the file again when it first asks for the time in a new second. */
export const FAKETIME_CACHE_MS = 1000;

/**
 * The variables that make the wall clock of a program follow `file`. The monotonic clock is left alone: set back, it
 * would stop all timers until it has caught up.
 */
export function faketimeVariables(library: string, file: string): Record<string, string> {
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    // This fix is turned off. With it, which newer builds enable automatically, every timed wait on the monotonic clock
    // ends at once, and a JVM spins.
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    // Reading the file at each call would make the clock some 65 times slower.
    FAKETIME_CACHE_DURATION: '0',
    FAKETIME_DISABLE_SHM: '1',
  };
}

/** The content of that file. */
export function faketimeOffset(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${(Math.abs(offsetMs) / 1000).toFixed(3)}\n`;
}

/**
 * Lets Python run with `clock_nanosleep` intercepted. This module makes `time.sleep` wait as it did before Python 3.11, and then loads the
 * module that it hides. Python ignores it with `-E`, `-I` or `-S`, and if `PYTHONPATH` is replaced.
 */
export const SITECUSTOMIZE = `import os, select, sys, time
def sleep(seconds, select=select.select): select([], [], [], seconds)
time.sleep = staticmethod(sleep) if sys.version_info >= (3, 11) else time.sleep
sys.path.remove(os.path.dirname(__file__))
this = sys.modules.pop(__name__)
try: import sitecustomize
except ImportError: sys.modules[__name__] = this
`;
