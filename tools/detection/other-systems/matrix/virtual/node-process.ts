import { startNode, type RunningNode } from '../server/node.ts';
import type { Ports } from '../server/ports.ts';
import type { NodeSettings } from '../server/settings.ts';
import type { Timeline } from '../../../../../packages/chaos/src/util/virtual-time/timeline.test.support.ts';

/** One incarnation of a node, from its start until it is killed or crashes. */
export class NodeProcess {
  isAlive = true;
  /** A function for each open connection, which is called to break the connection when the process ends. */
  readonly connections = new Set<() => void>();
  readonly #node: RunningNode;
  /** Set while the process is paused. It holds the actions to perform when the process resumes. */
  #backlog: ((node: RunningNode) => void)[] | undefined;

  constructor(settings: NodeSettings, timeline: Timeline, ports: Omit<Ports, 'now' | 'every'>) {
    const every = (milliseconds: number, run: () => void): void => {
      const tick = (): void => {
        run();
        every(milliseconds, run);
      };
      timeline.after(milliseconds, () => this.act(tick));
    };
    this.#node = startNode(settings, {
      ...ports,
      now: () => timeline.now,
      every,
      send: (to, message) => this.isAlive && ports.send(to, message),
      append: (record) => this.isAlive && ports.append(record),
    });
  }

  get isPaused(): boolean {
    return this.#backlog !== undefined;
  }

  act(work: (node: RunningNode) => void): void {
    if (!this.isAlive) return;
    if (this.#backlog === undefined) work(this.#node);
    else this.#backlog.push(work);
  }

  pause(): void {
    this.#backlog ??= [];
  }

  resume(): void {
    const backlog = this.#backlog ?? [];
    this.#backlog = undefined;
    for (const work of backlog) this.act(work);
  }

  end(): void {
    this.isAlive = false;
    for (const reset of this.connections) reset();
  }
}
