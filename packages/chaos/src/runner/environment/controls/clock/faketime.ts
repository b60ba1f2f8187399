/** Where distributions keep libfaketime, as patterns for `sh`. */
export const LIBFAKETIME_PATTERNS: string = ['/usr/lib/*', '/usr/lib64', '/usr/lib', '/usr/local/lib']
  .map((folder) => `${folder}/faketime/libfaketime.so.1`)
  .join(' ');

/**
 * The command that installs libfaketime. It is included in the reason for skipping clock faults if installing the
 * library would help. The summary of a run repeats any reason that includes it.
 */
export const INSTALL_LIBFAKETIME = 'apt-get install libfaketime';

/**
 * Pairs of an old and a new string, to be replaced in the library's binary. The library no longer intercepts a function
 * whose name has been changed in this way.
 */
export type Renamings = readonly (readonly [string, string])[];

/**
 * While a thread waits in `epoll_wait`, `poll`, `select` or one of their variants, libfaketime shows the real clock to
 * the thread's signal handlers. PostgreSQL then postpones its timeouts by the offset. The library needs to intercept
 * these functions only to change the clock's rate, which the runner never asks of it. Every node therefore gets a copy
 * that does not intercept them.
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

/**
 * Returns a script that writes a patched copy of the library `$2` into the folder `$1`, and prints the path of the
 * copy. A filesystem may forbid executing programs, so if that copy does not load, the script tries the folder `$3`.
 */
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
 * The variables that make the wall clock of a program follow `file`. The monotonic clock is left alone, because setting
 * it back would stop all timers until it has caught up.
 */
export function faketimeVariables(library: string, file: string): Record<string, string> {
  return {
    LD_PRELOAD: library,
    FAKETIME_TIMESTAMP_FILE: file,
    FAKETIME_DONT_FAKE_MONOTONIC: '1',
    // Turn off libfaketime's "monotonic fix", which newer builds enable automatically. When that fix is on, every timed
    // wait on the monotonic clock ends at once, and a JVM spins.
    FAKETIME_FORCE_MONOTONIC_FIX: '0',
    // Reading the file at each call would make the clock some 65 times slower.
    FAKETIME_CACHE_DURATION: '0',
    FAKETIME_DISABLE_SHM: '1',
  };
}

/** The content of the offset file for this offset. */
export function faketimeOffset(offsetMs: number): string {
  return `${offsetMs < 0 ? '-' : '+'}${(Math.abs(offsetMs) / 1000).toFixed(3)}\n`;
}

/**
 * A Python module that lets Python run while `clock_nanosleep` is intercepted. It makes `time.sleep` wait as it did
 * before Python 3.11, and then loads any other `sitecustomize` module that it shadows. Python ignores this module if it
 * is started with `-E`, `-I` or `-S`, or if `PYTHONPATH` is replaced.
 */
export const SITECUSTOMIZE = `import os, select, sys, time
def sleep(seconds, select=select.select): select([], [], [], seconds)
time.sleep = staticmethod(sleep) if sys.version_info >= (3, 11) else time.sleep
sys.path.remove(os.path.dirname(__file__))
this = sys.modules.pop(__name__)
try: import sitecustomize
except ImportError: sys.modules[__name__] = this
`;
