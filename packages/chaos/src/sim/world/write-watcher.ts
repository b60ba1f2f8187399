import { decodeChanges, encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { HistoryEvent } from '../../history/event.ts';
import { ExactlyOnceCheck } from '../safety/exactly-once-check.ts';
import type { EventLoop } from './event-loop.ts';
import { lastToken } from './long-values.ts';
import type { SimulatedNode } from './simulated-node.ts';
import { ViolationError, type World } from './world.ts';

/** The keys of `KvWorkload`. */
const RANGE = { key: Buffer.from('k'), end: Buffer.from('l') };
/** Marks of progress are of no use here, and each is a step of the simulation. */
const WAIT_MS = 30_000;

/** A watch on one process. */
interface LeaderWatch {
  readonly loop: EventLoop;
  readonly term: number;
  end?: (() => void) | undefined;
}

/**
 * Tells {@link ExactlyOnceCheck} of every write to the keys of the workload. It watches on the newest leader only: that the other nodes
 * apply the same is checked elsewhere.
 */
export class WriteWatcher {
  readonly #world: World;
  readonly #exactlyOnce = new ExactlyOnceCheck();
  /** The first revision that was not told yet. */
  #next = 1;
  #watch: LeaderWatch | null = null;

  constructor(world: World) {
    this.#world = world;
  }

  /** Moves to `node` if it is the newest leader. */
  refresh(node: SimulatedNode): void {
    const { server, loop } = node;
    const before = this.#watch;
    if (before?.loop === loop || server?.service.leads !== true) return;
    const term = server.node?.inspect().view.term ?? 0;
    if (before !== null && !before.loop.isClosed && before.term >= term) return;
    const leaderWatch: LeaderWatch = { loop, term };
    this.#watch = leaderWatch;
    before?.loop.schedule('witness', 0, () => before.end?.());
    loop.schedule('witness', 0, () => {
      if (this.#watch !== leaderWatch) return;
      const watch = { range: RANGE, since: this.#next, waitMs: WAIT_MS, previous: false, stays: true };
      const command = encodeCommand({ op: 'watch', body: encodeWatch({ ...watch, only: 'all' }) });
      const onReply = (reply: Reply, continues: boolean): void => {
        if (this.#watch !== leaderWatch || loop.isClosed) return;
        if (!continues) this.#watch = null;
        this.#check(() => this.#onReply(reply));
      };
      leaderWatch.end = server.service.openWatch(command, onReply, { caller: 'trusted' })?.end;
    });
  }

  /** Compares what was written with what the clients were told. */
  end(history: readonly HistoryEvent[]): void {
    this.#check(() => this.#exactlyOnce.compare(history));
  }

  #onReply(reply: Reply): void {
    if (!reply.ok) {
      // What the store has forgotten stays unchecked.
      this.#next = Math.max(this.#next, reply.refusal.since ?? 0);
      return;
    }
    const { result, revision } = reply.answer;
    for (const { item } of result === undefined ? [] : decodeChanges(result))
      if (item.version > 0) this.#exactlyOnce.written(lastToken(item.value), item.modRevision);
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
