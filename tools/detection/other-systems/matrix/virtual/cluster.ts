import type { Fetch } from '../plain-test.ts';
import type { Answer, Command, DiskRecord } from '../server/ports.ts';
import type { ClusterSettings } from '../server/settings.ts';
import { NODES } from '../trial.ts';
import { Network, type Wire } from './network.ts';
import { NodeProcess } from './node-process.ts';
import type { Timeline } from '../../../../../packages/chaos/src/util/virtual-time/timeline.test.support.ts';

/** How long the supervisor takes to restart a node that has crashed. */
const RESTART_MS = 100;

/** The three nodes in memory, with their disks and their network. */
export class Cluster {
  readonly network: Network;
  onCrash: ((node: string, reason: string) => void) | undefined;
  readonly #settings: ClusterSettings;
  readonly #timeline: Timeline;
  readonly #random: () => number;
  readonly #processes = new Map<string, NodeProcess>();
  readonly #disks = new Map<string, DiskRecord[]>(NODES.map((id) => [id, []]));

  constructor(settings: ClusterSettings, timeline: Timeline, random: () => number) {
    this.#settings = settings;
    this.#timeline = timeline;
    this.#random = random;
    this.network = new Network(timeline, random);
  }

  /** Undefined while the node is down. */
  process(id: string): NodeProcess | undefined {
    const process = this.#processes.get(id);
    return process?.isAlive === true ? process : undefined;
  }

  start(id: string): void {
    if (this.process(id) !== undefined) return;
    const peers = NODES.filter((other) => other !== id);
    const wires = new Map<string, Wire>(peers.map((to) => [to, this.network.wire({ from: id, to })]));
    const disk = this.#disks.get(id) as DiskRecord[];
    const process = new NodeProcess({ ...this.#settings, id, peers }, this.#timeline, {
      random: this.#random,
      load: () => disk,
      append: (record) => disk.push(record),
      send: (to, message) => {
        // A message belongs to a connection, which does not outlive the receiver's process.
        const receiver = this.process(to);
        this.network.carry(wires.get(to) as Wire, message, () =>
          receiver?.act((node) => node.receive(message)),
        );
      },
      crash: (reason) => this.#crash(id, process, reason),
    });
    this.#processes.set(id, process);
  }

  /** Kills the node together with its supervisor, so that it is not restarted. */
  kill(id: string): void {
    this.process(id)?.end();
    this.#processes.delete(id);
  }

  /** Reaches the node `n1` at `http://n1`, and fails with the errors of the real `fetch`. */
  readonly fetch: Fetch = (url, { body, signal }) =>
    new Promise((resolve, reject) => {
      signal.throwIfAborted();
      const [, , id = ''] = url.split('/');
      const hop = (then: () => void): void => void this.#timeline.after(this.network.hopMs(), then);
      const process = this.process(id);
      if (process === undefined)
        return hop(() => reject(fetchFailed('ECONNREFUSED', `connect ECONNREFUSED ${id}`)));
      const reset = (): void => hop(() => reject(fetchFailed('UND_ERR_SOCKET', 'other side closed')));
      const respond = ({ status, value }: Answer): void => {
        if (!process.isAlive) return;
        process.connections.delete(reset);
        const text = JSON.stringify(value);
        hop(() => resolve({ status, ok: status === 200, text: () => Promise.resolve(text) }));
      };
      process.connections.add(reset);
      signal.addEventListener('abort', () => reject(signal.reason as Error));
      hop(() =>
        process.act((node) => {
          if (body === undefined) respond({ status: 200, value: node.status() });
          else node.handle(JSON.parse(body) as Command, respond);
        }),
      );
    });

  #crash(id: string, process: NodeProcess, reason: string): void {
    if (!process.isAlive) return;
    process.end();
    this.onCrash?.(id, reason);
    this.#timeline.after(RESTART_MS, () => this.#processes.get(id) === process && this.start(id));
  }
}

function fetchFailed(code: string, message: string): TypeError {
  const syscall = code === 'ECONNREFUSED' ? { syscall: 'connect' } : {};
  return new TypeError('fetch failed', { cause: Object.assign(new Error(message), { code, ...syscall }) });
}
