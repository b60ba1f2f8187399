import { runIn, type NodeHost, type Shell } from '../../shell.ts';
import { RENAMED } from './faketime.ts';

/**
 * Prints why libfaketime cannot affect the program in the file `$1`. A dynamically linked program names its loader in
 * its first page.
 */
const BYPASSES = `bypasses() {
  head -c 4 "$1" 2>/dev/null | grep -qa ELF || return
  name=$(basename "$(readlink -f "$1")")
  if grep -qaF ' Go buildinf:' "$1"; then echo "$name is a Go program, which reads the clock without the C library"
  elif ! head -c 4096 "$1" | grep -qa '/ld[-.6]'; then echo "$name is linked statically, so it does not load libfaketime"
  else false; fi
}`;

/**
 * Checks a program before it is started. jemalloc reads the clock while libfaketime is initializing, which deadlocks
 * with some versions of the two libraries.
 */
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
 * Prints `python` for a Python process that ignores the helper module in the folder `$1`, and that cannot sleep without
 * that module. Prints `other` for any other code that calls the renamed functions. If no process ids are given, the
 * script inspects all processes, which suits a container.
 */
const CALLERS = `folder=$1; shift
[ $# -gt 0 ] || set -- $(ls /proc | grep -x '[0-9]*')
ignores_module() {
  tr '\\0' '\\n' <"/proc/$pid/environ" | grep -q "^PYTHONPATH=.*$folder" || return 0
  tr '\\0' '\\n' <"/proc/$pid/cmdline" | sed -n '1d;/^-/!q;p' | grep -q '^-[a-zA-Z]*[EIS]'
}
for pid; do
  library=$(grep -som1 '/.*libfaketime.*' "/proc/$pid/maps") || continue
  program=$(readlink "/proc/$pid/exe")
  case $(basename "$program") in python*) ignores_module || continue ;; *) continue ;; esac
  LD_PRELOAD=$library FAKETIME=+0 FAKETIME_DONT_FAKE_MONOTONIC=1 "$program" -ISc 'import time; time.sleep(0.001)' 2>&1 |
    grep -q OSError || continue
  echo python
  for one; do grep -s ' r-xp ' "/proc/$one/maps"; done | grep -o '/.*' | sort -u |
    grep -vE '/(libc[.-]|librt[.-]|libfaketime|(lib)?python)[^/]*$' |
    while read -r file; do grep -qsaF ${RENAMED.map(([name]) => `-e ${name}`).join(' ')} "$file" && echo other; done
  break
done 2>/dev/null; true`;

/**
 * Whether a running node is known to need the copy of the library that is patched with {@link RENAMED}. `folder` holds
 * the helper module for Python.
 */
export async function needsCopy(
  shell: Shell,
  folder: string,
  pids: readonly number[] | 'all',
): Promise<boolean> {
  if (pids.length === 0) return false;
  const args = pids === 'all' ? [] : pids.map(String);
  return (await runIn(shell, ['sh', '-c', CALLERS, 'sh', folder, ...args])).trim() === 'python';
}

/** Prints the processes that wait for a lock, and have no other thread that could release it. */
const WAITS_ALONE = `for pid; do
  grep -qs '^Threads:.1$' "/proc/$pid/status" && grep -qs futex "/proc/$pid/wchan" && echo "$pid"
done; true`;

/**
 * Whether a process of the node seems to be deadlocked. This happens during libfaketime's initialization if a program
 * reads the clock while it holds a lock of its allocator, as mongod does.
 */
export async function seemsDeadlocked(host: NodeHost): Promise<boolean> {
  const pids = (await host.pids()).map(String);
  return (await runIn(host.machine, ['sh', '-c', WAITS_ALONE, 'sh', ...pids])).trim() !== '';
}

/** Why `program` must not be started with `library`; undefined if no reason is known. */
export async function programObstacle(
  machine: Shell,
  program: string,
  library: string,
): Promise<string | undefined> {
  return (await runIn(machine, ['sh', '-c', BEFORE_START, 'sh', program, library])).trim() || undefined;
}

/**
 * Returns the reason why libfaketime has no effect on a running node, or undefined if it works. The running processes
 * are inspected because the node's command may have been a script.
 */
export async function processObstacle(host: NodeHost): Promise<string | undefined> {
  const pids = (await host.pids()).map(String);
  return (await runIn(host.machine, ['sh', '-c', WHILE_RUNNING, 'sh', ...pids])).trim() || undefined;
}
