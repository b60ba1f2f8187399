import { pauseFor } from '../../../../util/pause-for.ts';
import { findOwners } from '../../local/node-sockets.ts';
import type { SocketRow } from '../../local/socket-table.ts';
import { describeExit, type ExitReporter } from './exit-reporter.ts';

const POLL_MS = 1000;
/**
 * A server may close its port a while before it exits. If it is still running after this many polls, it is assumed to
 * have closed the port on purpose.
 */
const MAX_CLOSED_POLLS = 5;

export interface WatchedNode {
  readonly id: string;
  /** The sockets that listen on the node's TCP ports; undefined if they cannot be listed. */
  listeners(): Promise<readonly SocketRow[] | undefined>;
  pids(): Promise<readonly number[]>;
  /** Whether the node's command runs, and the environment will learn of its exit without this watch. */
  isCommandWatched(): boolean;
  log(): Promise<readonly string[]>;
}

/** What was seen of the server on one port. */
interface Server {
  readonly inodes: readonly string[];
  /** The processes that may be the server. */
  readonly pids: readonly number[];
  /** Whether a second listing has removed the short-lived processes from `pids`. */
  readonly isSettled: boolean;
  closedPolls: number;
}

/** One start of the node. */
interface Start {
  readonly servers: Map<number, Server>;
  readonly over: AbortController;
  hasOneProcess: boolean;
  /** All processes, as they were last listed. */
  pids: readonly number[];
}

/**
 * Notices the exits that a node's command does not show: the exit of a daemon, or of a server that runs under a
 * supervisor or beside another server. A server has exited if its listening socket and a process are both gone. Neither
 * sign is enough alone: workers come and go while the socket stays, and a server that reopens its port keeps its
 * processes.
 */
export class ServerWatch {
  readonly #node: WatchedNode;
  readonly #exits: ExitReporter;
  readonly #pause: typeof pauseFor;
  #start: Start | undefined;
  #queue: Promise<void> = Promise.resolve();

  constructor(node: WatchedNode, exits: ExitReporter, pause: typeof pauseFor = pauseFor) {
    this.#pause = pause;
    this.#node = node;
    this.#exits = exits;
  }

  /** To be called after each start of the node. */
  begin(): void {
    this.cancel();
    if (!this.#exits.isWatched) return;
    const start: Start = { servers: new Map(), over: new AbortController(), hasOneProcess: false, pids: [] };
    this.#start = start;
    void this.#poll(start);
  }

  /** To be called before the runner ends the node, which would hide an exit since the last poll. */
  async finish(): Promise<void> {
    const start = this.#start;
    if (start === undefined) return;
    if (start.servers.size > 0 || !this.#node.isCommandWatched()) await this.#check(start);
    if (this.#start === start) this.cancel();
  }

  cancel(): void {
    this.#start?.over.abort();
    this.#start = undefined;
  }

  async #poll(start: Start): Promise<void> {
    const { signal } = start.over;
    for (await this.#pause(POLL_MS, signal); !signal.aborted; await this.#pause(POLL_MS, signal))
      await this.#check(start);
  }

  /** If a listing fails, the next check finds what this one has missed. */
  #check(start: Start): Promise<void> {
    return (this.#queue = this.#queue.then(() => this.#compare(start)).catch(() => undefined));
  }

  async #compare(start: Start): Promise<void> {
    const node = this.#node;
    const { servers, over } = start;
    if (over.signal.aborted || (start.hasOneProcess && node.isCommandWatched())) return;
    const sockets = await node.listeners();
    if (sockets === undefined || sockets.length + servers.size === 0) {
      if (node.isCommandWatched()) return;
    } else if (isUnchanged(servers, sockets)) return;
    // One listing may miss a daemon while it forks.
    const pids = await node.pids().then((first) => (first.length > 0 ? first : node.pids()));
    const holdersOf = await readHolders(node.id, pids);
    if (over.signal.aborted) return;
    if (pids.length === 0) {
      if (node.isCommandWatched()) return;
      await this.#report(describeExit({ node: node.id }));
      over.abort();
    } else if (sockets !== undefined) {
      start.hasOneProcess = pids.length === 1 && sockets.length > 0;
      // If none of the earlier processes has survived, the whole node was restarted, for example by Docker. The
      // environment reports that exit itself.
      if (node.isCommandWatched() && !pids.some((pid) => start.pids.includes(pid))) servers.clear();
      start.pids = pids;
      const ports = update(servers, sockets, pids, holdersOf);
      if (ports.length > 0)
        await this.#report(`the server of ${node.id} on port ${ports.join(' and ')} exited inside the node`);
    }
  }

  async #report(description: string): Promise<void> {
    const noticedMs = performance.now();
    const log = await this.#node.log().catch(() => []);
    this.#exits.report({ node: this.#node.id, description, log, agoMs: performance.now() - noticedMs });
  }
}

function inodesAt(sockets: readonly SocketRow[], port: number): string[] {
  return sockets.filter(({ localPort }) => localPort === port).map(({ inode }) => inode);
}

function isUnchanged(servers: ReadonlyMap<number, Server>, sockets: readonly SocketRow[]): boolean {
  return (
    sockets.every(({ localPort }) => servers.has(localPort)) &&
    [...servers].every(
      ([port, { inodes, isSettled }]) => isSettled && inodes.join() === inodesAt(sockets, port).join(),
    )
  );
}

type HoldersOf = (inodes: readonly string[]) => readonly number[];

/**
 * Returns a function that finds the processes which hold a server's socket. Only these count as the server, because a
 * server that closes its port may also end helper processes, as RabbitMQ does. If the file descriptors cannot be read,
 * every process in `pids` counts as a holder.
 */
async function readHolders(node: string, pids: readonly number[]): Promise<HoldersOf> {
  const held = await Promise.all(
    pids.map((pid) => findOwners(new Map([[node, [pid]]])).catch(() => undefined)),
  );
  return (inodes) => {
    const holders = pids.filter((_, at) => inodes.some((inode) => held[at]?.has(inode)));
    return holders.length > 0 ? holders : pids;
  };
}

/** Returns the ports whose servers have exited. */
function update(
  servers: Map<number, Server>,
  sockets: readonly SocketRow[],
  pids: readonly number[],
  holdersOf: HoldersOf,
): number[] {
  const exited: number[] = [];
  for (const [port, server] of servers) {
    const inodes = inodesAt(sockets, port);
    const survivors = server.pids.filter((pid) => pids.includes(pid));
    if (inodes.some((inode) => server.inodes.includes(inode))) {
      // The set of sockets may change without an exit of the server, because workers that each have their own socket
      // replace one another.
      const isSame = inodes.join() === server.inodes.join();
      servers.set(port, {
        inodes,
        pids: isSame ? survivors : holdersOf(inodes),
        isSettled: isSame,
        closedPolls: 0,
      });
    } else if (survivors.length < server.pids.length) {
      exited.push(port);
      servers.delete(port);
    } else if (inodes.length > 0 || ++server.closedPolls > MAX_CLOSED_POLLS) servers.delete(port);
  }
  for (const { localPort: port } of sockets) {
    const inodes = inodesAt(sockets, port);
    if (!servers.has(port))
      servers.set(port, { inodes, pids: holdersOf(inodes), isSettled: false, closedPolls: 0 });
  }
  return exited;
}
