import { afterEach, describe, expect, it } from 'vitest';

import type { SnapshotMeta } from '../raft/types.ts';
import { MemorySnapshotStore } from '../testing/memory-snapshot-store.ts';
import type { Member } from './lab-cluster.test.support.ts';
import { ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';

type Server = Member<Ledger, string>;

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

/** A snapshot store that counts the bytes read from it, and records the offset of each read. */
class CountingStore extends MemorySnapshotStore {
  readonly offsets: number[] = [];
  bytes = 0;

  override async *read(meta: SnapshotMeta, offset = 0): AsyncGenerator<Uint8Array, void, undefined> {
    this.offsets.push(offset);
    for await (const chunk of super.read(meta, offset)) {
      this.bytes += chunk.byteLength;
      yield chunk;
    }
  }
}

const LINES = 400;

/** Sets up a follower that will need a snapshot of a few kilobytes as soon as it is reachable again. */
async function behind(node: object = {}): Promise<readonly [leader: Server, late: Server, bytes: number]> {
  cluster = await ledgers(3, {
    snapshots: () => new CountingStore(),
    node: { snapshotEveryEntries: 10_000, keepEntries: 0, keepEntriesForSlow: 0, ...node },
  });
  await one(cluster, 'first');
  const leader = await cluster.elected();
  const [late = leader] = cluster.followersOf(leader);
  cluster.hub.cut.add(late.id);
  for (let count = 0; count < LINES; count++) cluster.propose(leader, `line ${count}`);
  await one(cluster, 'second', 2);
  for (const { node: other } of cluster.members) await other?.takeSnapshot();
  return [leader, late, leader.machine.lines.reduce((sum, line) => sum + JSON.stringify(line).length + 1, 0)];
}

function sent({ events }: Server): readonly boolean[] {
  return events.flatMap((event) => (event.type === 'snapshot-sent' ? [event.ok] : []));
}

function storeOf({ snapshots }: Server): CountingStore {
  return snapshots as CountingStore;
}

describe('a snapshot that is being sent to a follower', () => {
  it('stays within the configured transfer rate, and does not block other work', async () => {
    const rate = 5_000;
    const [leader, late, bytes] = await behind({ snapshotBytesPerSecond: rate });
    const begin = cluster.clock.monotonicNow();
    cluster.hub.heal();
    let during = 0;
    while (sent(leader).length === 0) {
      expect(cluster.clock.monotonicNow() - begin, 'virtual ms until the snapshot is sent').toBeLessThan(
        600_000,
      );
      await one(cluster, `meanwhile ${during++}`, 2);
      await cluster.run(100);
    }
    const tookMs = cluster.clock.monotonicNow() - begin;
    expect(sent(leader)).toEqual([true]);
    // The last chunk is sent only after the rate limit has allowed time for all earlier chunks.
    expect(tookMs).toBeGreaterThan(((bytes * 0.9) / rate) * 1_000);
    expect(tookMs).toBeLessThan(((bytes * 1.3) / rate) * 1_000 + 1_000);
    expect(during).toBeGreaterThan(5);
    await cluster.until(() => late.machine.lines.length === leader.machine.lines.length);
    expect(cluster.leader, 'nobody campaigned').toBe(leader);
  });

  it('is the only snapshot sent, even if sustained writes make the leader take newer snapshots meanwhile', async () => {
    const [leader, late] = await behind({
      snapshotBytesPerSecond: 5_000,
      snapshotEveryEntries: 100,
      keepEntriesForSlow: 1,
    });
    const taken = (): number => leader.events.filter(({ type }) => type === 'snapshot-taken').length;
    const takenBefore = taken();
    cluster.hub.heal();
    for (let round = 0; late.machine.lines.length < leader.machine.lines.length - 15; round++) {
      expect(round, 'rounds of writes until the follower has caught up').toBeLessThan(200);
      for (let count = 0; count < 15; count++) cluster.propose(leader, `write ${round}/${count}`);
      await cluster.run(100);
    }
    expect(taken() - takenBefore).toBeGreaterThanOrEqual(2);
    expect(sent(leader)).toEqual([true]);
  });

  it('resumes where it left off after the connection breaks', async () => {
    const [leader, late, bytes] = await behind({ snapshotBytesPerSecond: 5_000 });
    cluster.hub.heal();
    const store = storeOf(leader);
    const before = store.bytes;
    await cluster.until(() => store.bytes - before > bytes / 2);
    cluster.hub.breakSnapshots(late.id);
    await cluster.until(() => late.machine.lines.length === leader.machine.lines.length, 60_000);
    expect(sent(leader)).toEqual([false, true]);
    const [first = 0, second = 0] = store.offsets.slice(-2);
    expect(first).toBe(0);
    expect(second).toBeGreaterThan(bytes / 3);
    expect(store.bytes - before, 'hardly anything was sent twice').toBeLessThan(bytes * 1.2);
  });

  it('resumes where it left off even if the receiver has restarted', async () => {
    const [leader, late, bytes] = await behind({ snapshotBytesPerSecond: 5_000 });
    cluster.hub.heal();
    const store = storeOf(leader);
    const before = store.bytes;
    await cluster.until(() => store.bytes - before > bytes / 2);
    await cluster.restart(late);
    await cluster.until(() => late.machine.lines.length === leader.machine.lines.length, 60_000);
    expect(store.offsets.at(-1)).toBeGreaterThan(bytes / 3);
    expect(store.bytes - before).toBeLessThan(bytes * 1.2);
  });

  it('starts from the beginning when a new leader sends its own snapshot', async () => {
    const [leader, late, bytes] = await behind({ snapshotBytesPerSecond: 5_000 });
    cluster.hub.heal();
    const store = storeOf(leader);
    const before = store.bytes;
    await cluster.until(() => store.bytes - before > bytes / 2);
    await cluster.crash(leader);
    const next = await cluster.elected();
    await cluster.until(() => late.machine.lines.length >= LINES, 60_000);
    expect(storeOf(next).offsets[0]).toBe(0);
    await one(cluster, 'last', 2);
    expect(late.machine.lines).toEqual(next.machine.lines);
  });

  it('eventually arrives, however often the connection breaks', async () => {
    const [leader, late] = await behind({ snapshotBytesPerSecond: 5_000 });
    cluster.hub.heal();
    const store = storeOf(leader);
    for (let count = 0; count < 6; count++) {
      const { bytes } = store;
      await cluster.until(() => store.bytes > bytes + 500 || late.machine.lines.length >= LINES);
      cluster.hub.breakSnapshots(late.id);
    }
    await cluster.until(() => late.machine.lines.length === leader.machine.lines.length, 60_000);
    expect(sent(leader).filter((ok) => !ok).length).toBeGreaterThanOrEqual(3);
    expect(sent(leader).at(-1)).toBe(true);
  });

  it('is not followed by another snapshot once appends can keep the follower up to date', async () => {
    const [leader, late] = await behind();
    cluster.hub.heal();
    await cluster.until(() => late.machine.lines.length === leader.machine.lines.length);
    expect(sent(leader)).toEqual([true]);
    for (let more = 0; more < 10; more++) await one(cluster, `more ${more}`);
    await leader.node?.takeSnapshot();
    await one(cluster, 'last');
    expect(sent(leader)).toEqual([true]);
  });
});
