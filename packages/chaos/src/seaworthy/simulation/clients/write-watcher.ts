import { decodeChanges, encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { HistoryEvent } from '../../../runner/history/event.ts';
import type { EventLoop } from '../../../simulator/engine/world/event-loop.ts';
import type { StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { ExactlyOnceCheck } from './exactly-once-check.ts';
import { lastToken } from './long-values.ts';

/** The keys of `KvWorkload`. */
const RANGE = { key: Buffer.from('k'), end: Buffer.from('l') };
/** This wait is long, because progress notifications are of no use here and each costs a simulation step. */
const WAIT_MS = 30_000;

/** A watch on one process. */
interface LeaderWatch {
  readonly loop: EventLoop;
  readonly term: number;
  end?: (() => void) | undefined;
}

/**
 * Reports every write of the workload's keys to {@link ExactlyOnceCheck}. It watches only the newest leader:
 * other checks ensure that all nodes apply the same entries.
 */
export class WriteWatcher {
  readonly #world: StoreWorld;
  readonly #exactlyOnce = new ExactlyOnceCheck();
  /** The first revision that has not been reported yet. */
  #next = 1;
  #watch: LeaderWatch | null = null;

  constructor(world: StoreWorld) {
    this.#world = world;
  }

  /** Moves the watch to `node` if that node is the newest leader. */
  refresh(node: StoreNode): void {
    const { process: server, loop } = node;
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
        this.#world.check(() => this.#onReply(reply));
      };
      leaderWatch.end = server.service.openWatch(command, onReply, { caller: 'trusted' })?.end;
    });
  }

  /** Compares the applied writes with the responses that clients received. */
  end(history: readonly HistoryEvent[]): void {
    this.#world.check(() => this.#exactlyOnce.compare(history));
  }

  #onReply(reply: Reply): void {
    if (!reply.ok) {
      // Compacted revisions stay unchecked.
      this.#next = Math.max(this.#next, reply.refusal.since ?? 0);
      return;
    }
    const { result, revision } = reply.answer;
    for (const { item } of result === undefined ? [] : decodeChanges(result))
      if (item.version > 0) this.#exactlyOnce.written(lastToken(item.value), item.modRevision);
    this.#next = Math.max(this.#next, revision + 1);
  }
}
