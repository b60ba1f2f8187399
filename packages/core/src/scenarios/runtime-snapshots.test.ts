import { afterEach, describe, expect, it } from 'vitest';

import { nodeId } from '../raft/types.ts';
import { LabCluster, type Member } from './lab-cluster.test.support.ts';
import { Agreement, ledgers, one, type Ledger, type LedgerCluster } from './lab-ledger.test.support.ts';
import { FullSnapshotStore, Gate, GatedLedger, GatedSnapshotStore } from './runtime-gates.test.support.ts';

let cluster: LedgerCluster;
afterEach(async () => {
  cluster.verify();
  await cluster.stop();
});

async function commit(count: number, servers = cluster.members.length): Promise<void> {
  for (let done = 0; done < count; done++) await one(cluster, `${done}`, servers);
}

describe('a running node that takes snapshots', () => {
  let gate: Gate;

  async function gated(node: object): Promise<Member<Ledger, string>> {
    gate = new Gate();
    cluster = await ledgers(1, { snapshots: () => new GatedSnapshotStore(gate), node });
    return await cluster.elected();
  }

  function snapshotOf({ node }: Member<Ledger, string>): number {
    return node?.status().snapshot ?? 0;
  }

  it('takes a snapshot that became due during the previous snapshot, without waiting for another entry', async () => {
    const only = await gated({ snapshotEveryEntries: 10 });
    gate.close();
    await commit(35);
    expect(gate.waiting, 'one at a time').toBe(1);
    gate.open();
    await cluster.until(() => snapshotOf(only) > 30);
    const taken = only.events.flatMap((event) => (event.type === 'snapshot-taken' ? [event.index] : []));
    expect(taken, 'the one that was begun, and one for everything since').toEqual([10, 36]);
  });

  // No further entry is applied here, so the node must check for a due snapshot when takeSnapshot() ends.
  it('takes a snapshot that became due during a call of takeSnapshot(), once that call ends', async () => {
    const only = await gated({ snapshotEveryEntries: 10 });
    await commit(1);
    gate.close();
    const asked = only.node?.takeSnapshot();
    await commit(15);
    gate.open();
    await asked;
    await cluster.run(1_000);
    expect(snapshotOf(only)).toBeGreaterThan(10);
  });

  it('includes the latest state when takeSnapshot() is called while another snapshot is being written', async () => {
    const only = await gated({ snapshotEveryEntries: 1_000 });
    await commit(3);
    gate.close();
    const first = only.node?.takeSnapshot() ?? Promise.resolve(false);
    await commit(3);
    let done = false;
    void only.node?.takeSnapshot().then(() => (done = true));
    await cluster.run(10);
    expect(done).toBe(false);
    gate.open();
    await cluster.finished(first);
    await cluster.until(() => done);
    expect(snapshotOf(only)).toBe(7);
  });

  it('takes no snapshot if it has applied nothing new', async () => {
    const only = await gated({ snapshotEveryEntries: 1_000 });
    await commit(3);
    await only.node?.takeSnapshot();
    await only.node?.takeSnapshot();
    const store = only.snapshots as GatedSnapshotStore;
    expect(store.writes).toBe(1);
    const idle = await cluster.add(nodeId('idle'));
    await idle.node?.takeSnapshot();
    expect((idle.snapshots as GatedSnapshotStore).writes).toBe(0);
  });

  it('keeps applying entries and answering reads while a snapshot is being written', async () => {
    const only = await gated({ snapshotEveryEntries: 5 });
    gate.close();
    await commit(30);
    expect(only.machine.texts).toHaveLength(30);
    expect(snapshotOf(only)).toBe(0);
    const { outcome } = await cluster.settled(cluster.read(only));
    expect(outcome).toMatchObject({ ok: true });
    gate.open();
    await cluster.until(() => snapshotOf(only) > 0);
    await cluster.restart(only);
    expect(
      only.machine.texts.length,
      'what was captured is of the moment it was begun or later',
    ).toBeGreaterThan(3);
    await cluster.until(() => only.machine.texts.length === 30);
  });

  it('postpones a snapshot while the store is full, and takes it once there is space', async () => {
    const store = new FullSnapshotStore(0);
    cluster = await ledgers(1, { snapshots: () => store, node: { snapshotEveryEntries: 10 } });
    const only = await cluster.elected();
    store.refuses = Infinity;
    await commit(25);
    await cluster.until(() => store.refusals > 2);
    expect(snapshotOf(only)).toBe(0);
    expect(only.events.filter(({ type }) => type === 'snapshot-postponed').length).toBe(store.refusals);
    store.refuses = 0;
    await cluster.until(() => snapshotOf(only) > 20);
    await commit(1);
  });

  it('keeps running when the state machine fails to produce a snapshot, and tries again later', async () => {
    const only = await gated({ snapshotEveryEntries: 10 });
    const { machine } = only;
    const give = machine.snapshot.bind(machine);
    machine.snapshot = () => {
      throw new Error('a bug');
    };
    await commit(12);
    machine.snapshot = async function* () {
      yield await Promise.resolve(new Uint8Array(1));
      throw new Error('a bug further on');
    };
    expect(await cluster.finished(only.node?.takeSnapshot() ?? Promise.resolve(true))).toBe(false);
    await commit(12);
    const postponed = only.events.flatMap((event) =>
      event.type === 'snapshot-postponed' ? [event.error.message] : [],
    );
    expect(postponed).toEqual(['a bug', 'a bug further on']);
    expect(only.node?.status()).toMatchObject({ role: 'leader', snapshot: 0 });
    machine.snapshot = give;
    await cluster.run(59_000);
    expect(snapshotOf(only)).toBe(0);
    await cluster.run(2_000);
    expect(snapshotOf(only)).toBe(25);
    expect(await cluster.finished(only.node?.takeSnapshot() ?? Promise.resolve(false))).toBe(true);
  });

  it('takes a snapshot after the configured number of bytes, even if the number of entries is not reached', async () => {
    const only = await gated({ snapshotEveryEntries: 1_000, snapshotEveryBytes: 5_000 });
    await one(cluster, 'x'.repeat(4_000));
    expect(snapshotOf(only)).toBe(0);
    await one(cluster, 'x'.repeat(1_000));
    await cluster.until(() => snapshotOf(only) === 3);
    await one(cluster, 'x'.repeat(4_900));
    await cluster.run(100);
    expect(snapshotOf(only), 'counted anew').toBe(3);
    await one(cluster, 'x'.repeat(200));
    await cluster.until(() => snapshotOf(only) === 5);
  });

  it('emits no event for a snapshot that finishes after the node has stopped', async () => {
    const only = await gated({ snapshotEveryEntries: 1_000 });
    await commit(3);
    gate.close();
    void only.node?.takeSnapshot();
    await cluster.run(10);
    await only.node?.stop();
    gate.open();
    await cluster.run(100);
    expect(only.events.at(-1)).toEqual({ type: 'stopped' });
  });
});

describe('when a running node restores snapshots', () => {
  const node = { snapshotEveryEntries: 5, keepEntries: 0, keepEntriesForSlow: 0 };
  let slow: Member<GatedLedger, string>;
  let others: LabCluster<GatedLedger, string>;

  async function start(): Promise<void> {
    const agreement = new Agreement();
    others = new LabCluster<GatedLedger, string>({
      machine: () => new GatedLedger(agreement),
      snapshots: () => new GatedSnapshotStore(new Gate()),
      node,
    });
    cluster = Object.assign(others, { agreement });
    await others.start(3);
    const leader = await others.elected();
    slow = others.followersOf(leader)[0] ?? leader;
  }

  const storeOfSlow = (): GatedSnapshotStore => slow.snapshots as GatedSnapshotStore;

  /** Makes the slow node miss enough entries to need a snapshot, and resolves when that snapshot has arrived. */
  async function miss(): Promise<void> {
    others.hub.cut.add(slow.id);
    await commit(12, 2);
    const before = storeOfSlow().arrived.length;
    others.hub.heal();
    await others.until(() => storeOfSlow().arrived.length > before);
  }

  async function behind(): Promise<void> {
    await start();
    slow.machine.gate.close();
    await miss();
    await others.until(() => slow.machine.restores > 0);
  }

  it('etcd#18055: a received snapshot that is waiting to be restored is not removed when the node finishes a snapshot of its own', async () => {
    await start();
    storeOfSlow().gate.close();
    await commit(6);
    expect(storeOfSlow().gate.waiting).toBe(1);
    slow.machine.gate.close();
    for (let round = 0; round < 4; round++) await miss();
    storeOfSlow().gate.open();
    await others.run(100);
    slow.machine.gate.open();
    await one(cluster, 'last');
    expect(slow.machine.lines).toEqual(others.leader?.machine.lines);
  });

  it('received snapshots do not pile up on a node that never takes a snapshot of its own', async () => {
    await start();
    for (let round = 0; round < 5; round++) await miss();
    await others.run(100);
    expect(storeOfSlow().writes).toBe(0);
    const { arrived } = storeOfSlow();
    const areStored = await Promise.all(arrived.map((meta) => storeOfSlow().has(meta)));
    expect(arrived.filter((_, place) => areStored[place])).toEqual(arrived.slice(-2));
  });

  it('the node stays responsive and reports its applied index, however long the restore takes', async () => {
    await behind();
    const { leader } = others;
    await others.run(3_000);
    expect(others.leader, 'nobody campaigned').toBe(leader);
    const { snapshot, applied, commit: committed } = slow.node?.status() ?? {};
    expect(applied).toBeLessThan(committed ?? 0);
    expect(snapshot).toBeLessThanOrEqual(applied ?? 0);
    const reading = others.read(slow);
    await others.run(1_000);
    expect(reading.outcome, 'not from a state that is not there yet').toBeNull();
    slow.machine.gate.open();
    await others.settled(reading);
    expect(reading.outcome).toMatchObject({ ok: true });
    expect(slow.machine.lines).toEqual(leader?.machine.lines);
  });

  it('the node restores one snapshot after another if the leader advances faster than the node restores', async () => {
    await behind();
    await commit(30, 2);
    await others.run(2_000);
    slow.machine.gate.open();
    const index = await one(cluster, 'last');
    expect(slow.machine.has(index)).toBe(true);
    expect(slow.machine.mostAtOnce).toBe(1);
    expect(slow.machine.lines).toEqual(others.leader?.machine.lines);
  });

  it('a node that loses power during a restore starts again from the new snapshot', async () => {
    await behind();
    await others.restart(slow);
    expect(slow.machine.texts.length).toBeGreaterThan(8);
    await one(cluster, 'last');
    expect(slow.machine.lines).toEqual(others.leader?.machine.lines);
  });
});
