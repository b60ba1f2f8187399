// The scripts that run on the remote machines. The machines need no Node.js, because these are `sh` scripts that use
// only standard Linux tools.
import { MARKER_VARIABLE } from '../process/marker.ts';

/**
 * `members MARKER` prints `pid state` for the processes of a node, parents first. As in `process-tree.ts`, a process is
 * a member if it has the marker, or if its parent or the leader of its session is one.
 */
const FUNCTIONS = String.raw`members() {
  { grep -lsE "^Max file locks +$1 " /proc/[0-9]*/limits
    grep -lszx "${MARKER_VARIABLE}=$1" /proc/[0-9]*/environ
    cat /proc/[0-9]*/stat; } 2>/dev/null | awk '
  /^\/proc\/[0-9]+\/(limits|environ)$/ { split($0, part, "/"); member[part[3]] = 1; next }
  { pid = $1; sub(/.*\) /, ""); if ($1 !~ /[ZX]/ || $18 > 1) { state[pid] = $1; up[pid] = $2; session[pid] = $4 } }
  END {
    do {
      added = 0
      for (pid in state) if (!(pid in member) && ((up[pid] in member) || (session[pid] in member))) added = member[pid] = 1
    } while (added)
    for (pid in state) if (pid in member) {
      depth = 0
      for (at = up[pid]; (at in member) && (at in state) && depth < 999; at = up[at]) depth++
      print depth, pid, state[pid]
    }
  }' | sort -k1,1n -k2,2n | cut -d ' ' -f 2-
}
pids() { members "$1" | cut -d ' ' -f 1; }
pause() {
  for attempt in $(seq 100); do
    awake=$(members "$1" | awk '$2 !~ /[Tt]/ { print $1 }')
    [ -z "$awake" ] && return
    kill -s STOP $awake 2>/dev/null
    [ "$attempt" -gt 2 ] && sleep 0.03
  done
  true
}
resume() { kill -s CONT $(pids "$1" | tac) 2>/dev/null; true; }
send() { kill -s "$2" $(pids "$1") 2>/dev/null; true; }
destroy() {
  for attempt in $(seq 400); do
    left=$(pids "$1")
    [ -z "$left" ] && return
    kill -s STOP $left 2>/dev/null
    kill -s KILL $left 2>/dev/null
    [ "$attempt" -gt 2 ] && sleep 0.1
  done
  echo processes survived SIGKILL: $left >&2
  false
}`;

/** The command that acts on all processes with a marker. */
export function processCommand(
  action: 'members' | 'pause' | 'resume' | 'destroy' | 'send',
  marker: number,
): string[] {
  return ['sh', '-c', `${FUNCTIONS}\n${action} "$@"`, 'sh', String(marker)];
}

/** The programs that these scripts and a node's start need, by the Debian package that has them. */
const TOOLS = {
  coreutils: ['cut', 'env', 'mktemp', 'seq', 'sort', 'tac', 'tail', 'timeout'],
  'util-linux': ['prlimit', 'setpriv', 'setsid'],
  grep: ['grep'],
  mawk: ['awk'],
};

const CHECK_TOOLS = Object.entries(TOOLS).map(
  ([name, programs]) => `for tool in ${programs.join(' ')}; do
  command -v $tool >/dev/null || { echo "$tool is not installed: apt-get install ${name}" >&2; exit 1; }
done`,
);

/** Prints who logged in and how, and runs its arguments as root. */
export const LOGIN: string = `printf 'seaworthy %s %s\\n%s\\n' "$(id -u)" "$SSH_CONNECTION" "$PATH"
[ "$(id -u)" = 0 ] || set -- sudo -n -- "$@"
exec "$@"`;

/**
 * Creates the run's folder and prints its path. It cleans up when its input closes or stays silent for too long. Its
 * arguments are the allowed silence in seconds, the markers, and the sshd process of this connection.
 *
 * After too long a silence, the script ends that sshd process, which would otherwise keep the input of the other
 * sessions open. Those sessions undo their own changes when their input closes.
 */
export const SESSION: string = `${FUNCTIONS}
trap '' HUP INT TERM PIPE
${CHECK_TOOLS.join('\n')}
folder=$(mktemp -d /var/tmp/seaworthy-XXXXXXXXXX) || exit
chmod 755 "$folder"
echo "$folder"
until timeout --foreground -s KILL "$1" sh -c 'read -r _'; status=$?; [ $status != 0 ]; do :; done
[ $status = 1 ] || { grep -qsE '^(sshd|dropbear)' "/proc/$3/comm" && kill "$3"; }
for marker in $2; do destroy "$marker"; done
for attempt in $(seq 50); do rm -rf --one-file-system "$folder" 2>/dev/null && break; sleep 0.2; done
# A node that was being started meanwhile either runs by now, or finds no folder.
for marker in $2; do destroy "$marker" || exit; done
rm -rf --one-file-system "$folder"`;

/**
 * Starts a program in a session of its own, after ending a line of the log that a kill has torn. Its arguments: the
 * working directory, the log file, and the command.
 */
export const DETACH: string = `cd "$1" || exit
log=$2; shift 2
[ -z "$(tail -c 1 "$log" 2>/dev/null)" ] || echo >>"$log"
exec setsid -f "$@" </dev/null >>"$log" 2>&1`;

/** Prints a file as it grows, until the input ends. Its arguments: the position of the first byte as `+N`, and the file. */
export const FOLLOW = `tail -s 0.05 -f -c "$1" "$2" &
read -r _
kill $!; wait`;
