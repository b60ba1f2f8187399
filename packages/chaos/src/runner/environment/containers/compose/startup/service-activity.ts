// Observes what a service that is not a node is doing, from outside its container.
import { dockerQuietly, lines } from '../../docker/docker-cli.ts';

/**
 * Matches a line of /proc/net/tcp or tcp6 in the state LISTEN. Listeners on loopback, such as the engine's resolver or
 * a debugger, are excluded.
 */
const LISTENING = /^ *\d+: (?!(?:0{16}FFFF0000)?\w{6}7F:|0{24}01000000:)\S+ \S+ 0A /m;
/** A line of /proc/net/udp or udp6 without a peer. */
const BOUND = /^ *\d+: \w+:(\w+) \S+ 07 /gm;

/**
 * Whether a network namespace has a TCP listener, or a socket on one of `udpPorts`. Sockets on other UDP ports are
 * ignored, because clients bind UDP ports too.
 */
export async function listens(holder: string, udpPorts: readonly number[]): Promise<boolean> {
  const table = await dockerQuietly(['exec', holder, 'sh', '-c', 'cat /proc/net/tcp* /proc/net/udp*']);
  return (
    LISTENING.test(table) ||
    [...table.matchAll(BOUND)].some(([, port = '']) => udpPorts.includes(parseInt(port, 16)))
  );
}

/** The command lines of a container's processes. */
export async function commandsOf(container: string): Promise<string[]> {
  const table = await dockerQuietly(['top', container, '-o', 'pid,args']);
  return lines(table)
    .slice(1)
    .map((line) => line.replace(/^ *\d+\s+/, ''));
}

/**
 * The container's recent exit codes with their times. They are read from the engine's short list of events, because a
 * restart resets the exit code in the container's state.
 */
export async function recentExits(container: string): Promise<[time: string, code: number][]> {
  const events = await dockerQuietly([
    ...['events', '--since=1', `--until=${Date.now() / 1000}`, `--filter=container=${container}`],
    ...['--filter=event=die', '--format={{.TimeNano}} {{.Actor.Attributes.exitCode}}'],
  ]);
  return lines(events).map((line) => {
    const [time = '', code] = line.split(' ');
    return [time, Number(code)];
  });
}
