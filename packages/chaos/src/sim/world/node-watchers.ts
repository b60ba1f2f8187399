import { encodeCommand, encodeWatch, type Reply } from '@seaworthy/client/wire';

import type { WatchLog, WatchBatch } from '../../check/revisions/operations.ts';
import { SCOPE } from '../../history/keys.ts';
import type { Recorder } from '../../history/recorder.ts';
import { changesOf } from '../../systems/seaworthy/wire-calls.ts';
import type { SimulatedNode } from './simulated-node.ts';
import type { World } from './world.ts';
import { WriteWatcher } from './write-watcher.ts';

/** How often a node tells how far it has come where nothing changes. */
const WAIT_MS = 1_000;

interface NodeWatcher {
  readonly node: SimulatedNode;
  incarnation: number;
  isOpen: boolean;
  /** The first revision that it has not told. */
  next: number;
  watch: { readonly told: number | null } | null;
  /** Up to here nothing else changed: the node would have said so at its next mark, but may end before. */
  quietThrough: number;
  log: (WatchLog & { readonly parts: WatchBatch[] }) | null;
}

/** Somebody on every node, past all doors, who is told of all changes of ordered keys as soon as they are applied there. */
export class NodeWatchers {
  readonly #world: World;
  readonly #recorder: Recorder;
  readonly #watchers: readonly NodeWatcher[];
  readonly #writes: WriteWatcher;
  readonly watchLogs: WatchLog[] = [];

  constructor(world: World, recorder: Recorder) {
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
    this.#world.onChanged = (node) => {
      const watcher = this.#watchers[node.number - 1];
      if (watcher !== undefined) this.#refresh(watcher);
      this.#writes.refresh(node);
    };
  }

  /** The run is over before the next marks have come. */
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
    if (!watcher.isOpen && (node.server?.service.leader ?? null) !== null) this.#openWatch(watcher);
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
      // What comes next may be forgotten soon.
      if (this.#onReply(watcher, reply) && !continues)
        this.#world.scheduler.defer(() => this.#refresh(watcher));
    };
    node.loop.schedule('witness', 0, () => {
      watcher.watch =
        node.server?.service.openWatch(encodeCommand({ op: 'watch', body }), onReply, {
          caller: 'trusted',
        }) ?? null;
    });
  }

  /** Keeps what was told; says whether there may be more at once. */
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
    // Whatever is recorded from now on comes later.
    const at = this.#recorder.events.length - 0.5;
    if (watcher.log === null) {
      const watch = { id: watcher.node.host, of: { prefix: SCOPE }, since: watcher.next, previous: true };
      watcher.log = { name: `the watch of ${watcher.node.host}`, watch, since: watcher.next, parts: [] };
      this.watchLogs.push(watcher.log);
    }
    watcher.log.parts.push({ told, through, at, time: nowMs * 1e6 });
    // A server that is wrong may tell the same for ever.
    const continues = through >= watcher.next;
    watcher.next = Math.max(watcher.next, through + 1);
    return continues;
  }
}

/** The first key that does not begin with the scope. */
const END = `${SCOPE.slice(0, -1)}${String.fromCharCode(SCOPE.charCodeAt(SCOPE.length - 1) + 1)}`;
