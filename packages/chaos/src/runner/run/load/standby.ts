import { pauseFor } from '../../../util/pause-for.ts';

interface NodeClients {
  /** The processes that wait for an answer, the earliest first. */
  readonly pending: number[];
  /**
   * The pending processes whose operations were overtaken by a later operation. This shows that the node still serves
   * some requests.
   */
  readonly overtaken: Set<number>;
  /** Ends the hold of the node's last process. */
  hold?: AbortController;
}

/**
 * Holds back the last free process of a node that has stopped answering. Soon after a leader is lost, all other
 * processes are waiting for that leader, directly or through their nodes. Without a process in reserve, no client would
 * test the first moments of the new leader, or send a request to the old leader after it was replaced.
 */
export class Standby {
  readonly #mostMs: number;
  readonly #nodes = new Map<string, NodeClients>();

  /** `mostMs`: the longest hold. */
  constructor(mostMs: number) {
    this.#mostMs = mostMs;
  }

  invoke(process: number, node: string): void {
    this.#clientsOf(node).pending.push(process);
  }

  /**
   * A successful write shows that some node is the leader. All held processes are then released, because every node is
   * worth asking again.
   */
  complete(process: number, node: string, hasWritten: boolean): void {
    const { pending, overtaken } = this.#clientsOf(node);
    const at = pending.indexOf(process);
    for (const earlier of pending.slice(0, at)) overtaken.add(earlier);
    pending.splice(at, 1);
    overtaken.delete(process);
    if (hasWritten) this.releaseAll();
    else this.release(node);
  }

  /** Resolves when the next process may send an operation to `node`, which has `processes` processes. */
  async hold(node: string, processes: number, signal: AbortSignal): Promise<void> {
    const clients = this.#clientsOf(node);
    const { pending, overtaken } = clients;
    if (pending.length === 0 || pending.length < processes - 1 || overtaken.size === pending.length) return;
    const hold = (clients.hold = new AbortController());
    const release = (): void => hold.abort();
    signal.addEventListener('abort', release);
    await pauseFor(this.#mostMs, hold.signal);
    signal.removeEventListener('abort', release);
  }

  release(node: string): void {
    this.#nodes.get(node)?.hold?.abort();
  }

  releaseAll(): void {
    for (const node of this.#nodes.keys()) this.release(node);
  }

  #clientsOf(node: string): NodeClients {
    const clients = this.#nodes.get(node) ?? { pending: [], overtaken: new Set() };
    this.#nodes.set(node, clients);
    return clients;
  }
}
