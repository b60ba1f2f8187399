import { encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { WatchLog, WatchBatch } from '../../ordered-keys/checker/operations.ts';
import { SCOPE } from '../../ordered-keys/prefixes.ts';
import type { Recorder } from '../../../runner/history/recorder.ts';
import { changesOf } from '../../system/wire-calls.ts';
import type { StoreNode } from '../store-program.ts';
import type { StoreWorld } from '../store-world.ts';
import { WriteWatcher } from './write-watcher.ts';

/** How often a node reports progress to an idle watch. */
const WAIT_MS = 1_000;

interface NodeWatcher {
  readonly node: StoreNode;
  incarnation: number;
  isOpen: boolean;
  /** The first revision that the watch has not reported. */
  next: number;
  watch: { readonly told: number | null } | null;
  /**
   * The watch is known to have no further changes up to this revision. The next progress notification would report
   * that, but the node may crash before sending it.
   */
  quietThrough: number;
  log: (WatchLog & { readonly parts: WatchBatch[] }) | null;
}

/**
 * Keeps an internal watch on every node, bypassing the network APIs, and logs each change of ordered keys as
 * the node applies it.
 */
export class NodeWatchers {
  readonly #world: StoreWorld;
  readonly #recorder: Recorder;
  readonly #watchers: readonly NodeWatcher[];
  readonly #writes: WriteWatcher;
  readonly watchLogs: WatchLog[] = [];

  constructor(world: StoreWorld, recorder: Recorder) {
    this.#world = world;
    this.#recorder = recorder;
    this.#writes = new WriteWatcher(world);
    this.#watchers = world.nodes.map((node) => ({
      node,
      incarnation: 0,
      isOpen: false,
      next: 1,
      watch: null,
      quietThrough: 0,
      log: null,
    }));
  }

  start(): void {
    this.#world.changeListener = {
      changed: (node) => {
        const watcher = this.#watchers[node.number - 1];
        if (watcher !== undefined) this.#refresh(watcher);
        this.#writes.refresh(node);
      },
    };
  }

  /** Records the final progress of each watch, since the run ends before the next notification. */
  end(): void {
    for (const watcher of this.#watchers) {
      const through = watcher.watch?.told ?? -1;
      if (through >= watcher.next - 1) this.#record(watcher, { told: [], through });
    }
    this.#writes.end(this.#recorder.events);
  }

  #refresh(watcher: NodeWatcher): void {
    const { node } = watcher;
    if (node.incarnation !== watcher.incarnation) {
      watcher.incarnation = node.incarnation;
      watcher.isOpen = false;
      watcher.watch = null;
    }
    watcher.quietThrough = watcher.watch?.told ?? watcher.quietThrough;
    if (!watcher.isOpen && (node.process?.service.leader ?? null) !== null) this.#openWatch(watcher);
  }

  #openWatch(watcher: NodeWatcher): void {
    if (watcher.quietThrough >= watcher.next)
      this.#record(watcher, { told: [], through: watcher.quietThrough });
    const { node, incarnation, next: since } = watcher;
    const range = { key: Buffer.from(SCOPE), end: Buffer.from(END) };
    const body = encodeWatch({ range, since, waitMs: WAIT_MS, previous: true, only: 'all', stays: true });
    watcher.isOpen = true;
    const onReply = (reply: Reply, continues: boolean): void => {
      if (watcher.incarnation !== incarnation || node.loop.isClosed) return;
      watcher.isOpen = continues;
      // Reopen at once: the next revisions may soon be compacted.
      if (this.#onReply(watcher, reply) && !continues)
        this.#world.scheduler.defer(() => this.#refresh(watcher));
    };
    node.loop.schedule('witness', 0, () => {
      watcher.watch =
        node.process?.service.openWatch(encodeCommand({ op: 'watch', body }), onReply, {
          caller: 'trusted',
        }) ?? null;
    });
  }

  /** Records a watch reply. Returns whether more changes may be available at once. */
  #onReply(watcher: NodeWatcher, reply: Reply): boolean {
    if (!reply.ok) {
      const { since } = reply.refusal;
      if (since === undefined) return false;
      watcher.next = since;
      watcher.log = null;
      return true;
    }
    return this.#record(watcher, changesOf(reply.answer));
  }

  #record(watcher: NodeWatcher, { told, through }: Pick<WatchBatch, 'told' | 'through'>): boolean {
    const { nowMs } = this.#world.scheduler;
    // Orders this batch after all recorded events and before all later ones.
    const at = this.#recorder.events.length - 0.5;
    if (watcher.log === null) {
      const watch = { id: watcher.node.host, of: { prefix: SCOPE }, since: watcher.next, previous: true };
      watcher.log = { name: `the watch of ${watcher.node.host}`, watch, since: watcher.next, parts: [] };
      this.watchLogs.push(watcher.log);
    }
    watcher.log.parts.push({ told, through, at, time: nowMs * 1e6 });
    // A buggy server could return the same revision for ever.
    const continues = through >= watcher.next;
    watcher.next = Math.max(watcher.next, through + 1);
    return continues;
  }
}

/** The first key that does not begin with the scope. */
const END = `${SCOPE.slice(0, -1)}${String.fromCharCode(SCOPE.charCodeAt(SCOPE.length - 1) + 1)}`;
