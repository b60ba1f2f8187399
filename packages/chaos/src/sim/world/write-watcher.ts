import { decodeChanges, encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { HistoryEvent } from '../../history/event.ts';
import { Effects } from '../safety/exactly-once-check.ts';
import type { Gate } from './event-loop.ts';
import { lastToken } from './long-values.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { ViolationError, type World } from './world.ts';

/** The keys of `KvWorkload`. */
const RANGE = { key: Buffer.from('k'), end: Buffer.from('l') };
/** Marks of progress are of no use here, and each is a step of the simulation. */
const WAIT_MS = 30_000;

/** A watch on one process. */
interface Post {
  readonly gate: Gate;
  readonly term: number;
  end?: (() => void) | undefined;
}

/**
 * Tells {@link Effects} of every write to the keys of the workload. It watches on the newest leader only: that the other nodes
 * apply the same is checked elsewhere.
 */
export class WriteWitness {
  readonly #world: World;
  readonly #effects = new Effects();
  /** The first revision that was not told yet. */
  #next = 1;
  #post: Post | null = null;

  constructor(world: World) {
    this.#world = world;
  }

  /** Moves to `node` if it is the newest leader. */
  look(node: SimulatedNode): void {
    const { server, gate } = node;
    const before = this.#post;
    if (before?.gate === gate || server?.service.leads !== true) return;
    const term = server.node?.inspect().view.term ?? 0;
    if (before !== null && !before.gate.isClosed && before.term >= term) return;
    const post: Post = { gate, term };
    this.#post = post;
    before?.gate.schedule('witness', 0, () => before.end?.());
    gate.schedule('witness', 0, () => {
      if (this.#post !== post) return;
      const watch = { range: RANGE, since: this.#next, waitMs: WAIT_MS, previous: false, stays: true };
      const command = encodeCommand({ op: 'watch', body: encodeWatch({ ...watch, only: 'all' }) });
      const hear = (reply: Reply, goesOn: boolean): void => {
        if (this.#post !== post || gate.isClosed) return;
        if (!goesOn) this.#post = null;
        this.#check(() => this.#take(reply));
      };
      post.end = server.service.watch(command, hear, (run) => run(true))?.end;
    });
  }

  /** Compares what was written with what the clients were told. */
  end(history: readonly HistoryEvent[]): void {
    this.#check(() => this.#effects.compare(history));
  }

  #take(reply: Reply): void {
    if (!reply.ok) {
      // What the store has forgotten stays unchecked.
      this.#next = Math.max(this.#next, reply.refusal.since ?? 0);
      return;
    }
    const { result, revision } = reply.answer;
    for (const { item } of result === undefined ? [] : decodeChanges(result))
      if (item.version > 0) this.#effects.written(lastToken(item.value), item.modRevision);
    this.#next = Math.max(this.#next, revision + 1);
  }

  #check(check: () => void): void {
    try {
      check();
    } catch (error) {
      if (!(error instanceof ViolationError)) throw error;
      this.#world.violate(error.property, error.message);
    }
  }
}
