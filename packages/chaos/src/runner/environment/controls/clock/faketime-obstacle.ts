import { runIn, type NodeHost, type Shell } from '../../shell.ts';

/** Prints why libfaketime does not reach the program in the file `$1`. A dynamic one names its loader in its first page. */
const BYPASSES = `bypasses() {
  head -c 4 "$1" 2>/dev/null | grep -qa ELF || return
  name=$(basename "$(readlink -f "$1")")
  if grep -qaF ' Go buildinf:' "$1"; then echo "$name is a Go program, which reads the clock without the C library"
  elif ! head -c 4096 "$1" | grep -qa '/ld[-.6]'; then echo "$name is linked statically, so it does not load libfaketime"
  else false; fi
}`;

/** jemalloc reads the clock while libfaketime starts, and some versions of the two then wait for each other. */
const BEFORE_START = `${BYPASSES}
file=$(command -v -- "$1") || exit 0
bypasses "$file" && exit
allocator=$(ldd "$file" 2>/dev/null | grep -o '/[^ ]*libjemalloc[^ ]*') || exit 0
pid=$(timeout -s KILL 1 sh -c 'echo $$; exec env LD_PRELOAD="$0" FAKETIME=+0 true' "$2 $allocator" 2>/dev/null) && exit
rm -f "/dev/shm/faketime_shm_$pid" "/dev/shm/sem.faketime_sem_$pid"
echo "$(basename "$file") does not start with libfaketime, which clashes with its jemalloc"`;

const WHILE_RUNNING = `${BYPASSES}
for pid; do bypasses "/proc/$pid/exe" && exit; done
for pid; do grep -qs libfaketime "/proc/$pid/maps" && exit; done
echo 'no process has loaded libfaketime: the command may clear LD_PRELOAD'`;

/**
 * Finds a Python process that has not loaded the module in the folder `$1`, and whose script would fail in `time.sleep`.
 * A program that never sleeps does not need the module. The trial sleep covers all versions of Python and libfaketime.
 */
const FAILS_TO_SLEEP = `folder=$1; shift
lacks_module() { [ "$(stat -c %X "$folder/sitecustomize.py")" = 0 ]; }
for pid; do
  python=$(readlink "/proc/$pid/exe")
  case $(basename "$python") in python3*) lacks_module || exit 0 ;; *) continue ;; esac
  library=$(grep -som1 '/.*libfaketime.*' "/proc/$pid/maps") || continue
  script=$(tr '\\0' '\\n' <"/proc/$pid/cmdline" | sed 1d | grep -vm1 '^-')
  (cd "/proc/$pid/cwd" && grep -D skip -qsE 'time[.]sleep[(]|from time import .*sleep' "/proc/$pid/cmdline" "$script") || continue
  LD_PRELOAD=$library FAKETIME=+0 FAKETIME_DONT_FAKE_MONOTONIC=1 "$python" -ISc 'import time; time.sleep(0.001)' 2>&1 |
    grep -q OSError && lacks_module && echo "$pid"
done; true`;

/** Prints the processes that wait for a lock, and have no other thread that could release it. */
const WAITS_ALONE = `for pid; do
  grep -qs '^Threads:.1$' "/proc/$pid/status" && grep -qs futex "/proc/$pid/wchan" && echo "$pid"
done; true`;

/** A program that reads the clock while it holds a lock of its allocator, as mongod does, deadlocks in libfaketime's start. */
export async function seemsDeadlocked(host: NodeHost): Promise<boolean> {
  const pids = (await host.pids()).map(String);
  return (await runIn(host.machine, ['sh', '-c', WAITS_ALONE, 'sh', ...pids])).trim() !== '';
}

/** Whether libfaketime would crash a running Python node. `folder` holds the module that prevents that. */
export async function breaksPythonSleep(host: NodeHost, folder: string): Promise<boolean> {
  const pids = (await host.pids()).map(String);
  return (await runIn(host.machine, ['sh', '-c', FAILS_TO_SLEEP, 'sh', folder, ...pids])).trim() !== '';
}

/** Why `program` must not be started with `library`; undefined if no reason is known. */
export async function programObstacle(
  machine: Shell,
  program: string,
  library: string,
): Promise<string | undefined> {
  return (await runIn(machine, ['sh', '-c', BEFORE_START, 'sh', program, library])).trim() || undefined;
}

/** Why libfaketime does not reach a running node, whose command may have been a script; undefined if it does. */
export async function processObstacle(host: NodeHost): Promise<string | undefined> {
  const pids = (await host.pids()).map(String);
  return (await runIn(host.machine, ['sh', '-c', WHILE_RUNNING, 'sh', ...pids])).trim() || undefined;
}
