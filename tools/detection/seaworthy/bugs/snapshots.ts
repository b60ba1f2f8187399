import type { Plan } from '../../../../packages/chaos/src/seaworthy/simulation/plan.ts';
import type { PlantedBug } from './planted-bug.ts';

/** Followers fall behind repeatedly and get snapshots, and every node restarts now and then. */
const SNAPSHOTS: Partial<Plan> = {
  size: 3,
  spares: 0,
  snapshotEveryEntries: 20,
  keepEntries: 0,
  operationsPerSecond: 60,
  faults: Array.from({ length: 14 }, (_, round) => [
    {
      type: 'partition',
      atMs: 2_000 + 3_600 * round,
      forMs: 2_000,
      isolate: ['follower'],
      direction: 'both',
    } as const,
    {
      type: 'crash',
      atMs: 4_700 + 3_600 * round,
      forMs: 300,
      nodes: [1 + (round % 3)],
      survival: round % 2,
    } as const,
  ]).flat(),
};

/** Leaders change while a disk is slow, so that a snapshot arrives after the entries that it stands for. */
const LATE_SNAPSHOTS: Partial<Plan> = {
  ...SNAPSHOTS,
  durationMs: 30_000,
  operationsPerSecond: 200,
  clients: 8,
  link: { minDelayMs: 0.5, maxDelayMs: 3, loss: 0, duplication: 0, reordering: 0 },
  faults: Array.from({ length: 12 }, (_, round) => [
    {
      type: 'slow-disk',
      atMs: 2_000 + 2_000 * round,
      forMs: 1_000,
      node: 1 + (round % 3),
      factor: 200,
    } as const,
    { type: 'transfer', atMs: 2_500 + 2_000 * round, to: 1 + ((round + 1) % 3) } as const,
  ]).flat(),
};

export const SNAPSHOT_BUGS: readonly PlantedBug[] = [
  {
    id: 'snapshot-without-sessions',
    what: 'a snapshot leaves out what sessions remember',
    precedent: 'thesis 6.3',
    edits: [
      {
        file: 'kv-server/src/machine/kv-state-machine.ts',
        find: '      sessions: [...this.#sessions.values()].map((session) => session.copy()),',
        replace:
          '      sessions: [...this.#sessions.values()].map((session) => session.copy()).filter(() => false),',
      },
    ],
  },
  {
    id: 'snapshot-taken-late',
    what: 'the state of a snapshot is captured after its index was noted',
    precedent: 'etcd 3.5, 13766',
    edits: [
      {
        file: 'core/src/node/snapshots.ts',
        find: '      await snapshotStore.write(meta, schedule.measure(capture(stateMachine, onError)));',
        replace: `      await new Promise<void>((resolve) => this.#options.clock.schedule(20, resolve));
      await snapshotStore.write(meta, schedule.measure(capture(stateMachine, onError)));`,
      },
      {
        file: 'kv-server/src/machine/kv-state-machine.ts',
        find: '      if (entry.index <= this.#lastIndex)',
        replace: '      if (entry.index < 0)',
      },
    ],
  },
  {
    id: 'snapshot-does-not-replace-state',
    what: 'a received snapshot moves the applied index and leaves the state as it was',
    precedent: 'Redis-Raft 14',
    edits: [
      {
        file: 'core/src/node/applier.ts',
        find: '    this.#restored = before.then(() => this.#machine.restore(chunks));',
        replace:
          '    this.#restored = before.then(async () => {\n      for await (const chunk of chunks) void chunk;\n    });',
      },
      {
        file: 'kv-server/src/machine/kv-state-machine.ts',
        find: '      if (entry.index <= this.#lastIndex)',
        replace: '      if (entry.index < 0)',
      },
    ],
  },
  {
    id: 'snapshot-boundary-off-by-one',
    what: 'compaction removes one entry too many',
    precedent: 'Redis-Raft 43',
    edits: [
      {
        file: 'core/src/raft/log.ts',
        find: '    this.#entries = this.#entries.slice(index - this.#before.index);',
        replace: '    this.#entries = this.#entries.slice(index - this.#before.index + 1);',
      },
    ],
    overrides: SNAPSHOTS,
  },
  {
    id: 'snapshot-keeps-the-log',
    what: 'the durable log is not reset when a received snapshot takes its place',
    precedent: 'WRaft, snapshot and log combined',
    edits: [
      {
        file: 'core/src/node/raft-node.ts',
        find: '    const reset = logStore.reset({ index: meta.index, term: meta.term });',
        replace: '    const reset = Promise.resolve(logStore);',
      },
    ],
  },
  {
    id: 'snapshot-over-committed',
    what: 'a snapshot is installed even if the log holds what it stands for',
    precedent: 'openraft 1892',
    edits: [
      {
        file: 'core/src/raft/follower.ts',
        find: '  const needed = meta.index > state.commit && !state.log.contains(meta);',
        replace: '  const needed = meta.index > 0;',
      },
      {
        file: 'core/src/raft/follower.ts',
        find: '  if (meta.index <= state.commit || state.log.contains(meta)) {',
        replace: '  if (meta.index < 0) {',
      },
    ],
    overrides: LATE_SNAPSHOTS,
  },
  {
    id: 'snapshot-resumed-anywhere',
    what: 'what is received is added to whatever partial snapshot is there',
    precedent: 'Redis-Raft 654',
    edits: [
      {
        file: 'core/src/node/snapshots.ts',
        find: '    return await this.#options.snapshotStore.received(meta);',
        replace: '    void (await this.#options.snapshotStore.received(meta));\n    return 7;',
      },
    ],
    overrides: SNAPSHOTS,
  },
  {
    id: 'unknown-follower-gets-no-snapshot',
    what: 'a leader that has compacted everything never sends a snapshot',
    precedent: 'openraft 1828',
    edits: [
      {
        file: 'core/src/raft/replication.ts',
        find: '  if (!isActive(state, progress)) return;',
        replace: '  if (progress.silentTicks >= 0) return;',
      },
    ],
  },
];
