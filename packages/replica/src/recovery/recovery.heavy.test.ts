import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';

import { systemClock, type Clock } from '@seaworthy/core';
import { SeededRandom } from '@seaworthy/core/testing';
import { openStorage } from '@seaworthy/storage-fs';
import { inspectStorage } from '@seaworthy/storage-fs/internal';
import { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';
import { freePorts, until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished } from 'vitest';

import type { ApplyContext } from '../machine/types.ts';
import { recoverReplica, restoreReplica } from '../replica/new-cluster.ts';
import { startReplica } from '../replica/start-replica.ts';
import type { Replica, ReplicaEvent, ReplicaOptions } from '../replica/types.ts';
import { floorAt } from '../util/floor.ts';

const PATIENT = { timeoutMs: 120_000 };

class Tickets {
  buyers: string[] = [];

  apply(buyer: string, { index, time }: ApplyContext): { ticket: number; index: number; time: number } {
    return { ticket: this.buyers.push(buyer), index, time };
  }

  snapshot(): string[] {
    return this.buyers;
  }

  restore(buyers: string[]): void {
    this.buyers = buyers;
  }
}

type Options = ReplicaOptions<Tickets>;

function optionsOn(fileSystem: SimulatedFileSystem, more: Partial<Options> = {}): Options {
  return {
    id: 'a',
    cluster: { a: '127.0.0.1:0' },
    dataDirectory: `/${more.id ?? 'a'}`,
    stateMachine: () => new Tickets(),
    segmentBytes: 4096,
    fileSystem,
    onEvent: () => undefined,
    ...more,
  };
}

async function start(options: Options): Promise<Replica<Tickets>> {
  const replica = await startReplica(options);
  onTestFinished(() => replica.stop());
  return replica;
}

async function threeAddresses(): Promise<Record<string, string>> {
  const ports = await freePorts(3);
  return Object.fromEntries([...'abc'].map((id, at) => [id, `127.0.0.1:${ports[at]}`]));
}

async function bytesOf(chunks: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const parts: Uint8Array[] = [];
  for await (const chunk of chunks) parts.push(chunk);
  return Buffer.concat(parts);
}

/**
 * Returns the disk of a stopped member that has sold tickets to x and then y, and a backup that was taken between the
 * two sales.
 */
async function stoppedMember(): Promise<{ disk: SimulatedFileSystem; backup: Buffer; index: number }> {
  const disk = new SimulatedFileSystem();
  const replica = await start(optionsOn(disk));
  await replica.propose('x', PATIENT);
  const backup = await bytesOf(replica.backup(PATIENT));
  const { index } = await replica.propose('y', PATIENT);
  await replica.stop();
  return { disk, backup, index };
}

/** Starts a member alone, sells a ticket to z, and stops the member. */
async function sellOn(disk: SimulatedFileSystem): Promise<{ buyers: string[]; index: number; time: number }> {
  const replica = await start(optionsOn(disk));
  const { index, time } = await replica.propose('z', PATIENT);
  await replica.stop();
  return { buyers: replica.stateMachine.buyers, index, time };
}

function contentsOf(disk: SimulatedFileSystem): Record<string, string> {
  const paths = disk.files().filter((path) => !path.endsWith('/lock'));
  return Object.fromEntries(paths.map((path) => [path, Buffer.from(disk.contents(path)).toString('base64')]));
}

function clockAt(wallMs: number): Clock {
  return { ...systemClock, wallNow: () => wallMs };
}

async function untilThreeVoters(replica: Replica<Tickets>): Promise<void> {
  await until('three voters', () => replica.members(PATIENT), {
    accept: (members) => members.filter(({ role }) => role === 'voter').length === 3,
  });
}

it('neither startReplica nor recoverReplica creates a state machine if the directory is in use', async () => {
  let made = 0;
  const options = optionsOn(new SimulatedFileSystem(), { stateMachine: () => (made++, new Tickets()) });
  await (await start(options)).propose('x', PATIENT);
  await expect(startReplica(options)).rejects.toMatchObject({ code: 'locked' });
  await expect(recoverReplica(options)).rejects.toMatchObject({ code: 'locked' });
  expect(made).toBe(1);
});

describe('a restored cluster', () => {
  it('reuses no index, term or session id, even if the backup is restored twice', async () => {
    const cluster = await threeAddresses();
    const startAll = (disk: SimulatedFileSystem): Promise<Replica<Tickets>[]> =>
      Promise.all(Object.keys(cluster).map((id) => start(optionsOn(disk, { id, cluster }))));
    let members = await startAll(new SimulatedFileSystem());
    await members[0]?.propose('x', PATIENT);
    const backup = await bytesOf((members[1] as Replica<Tickets>).backup(PATIENT));
    const indexes: number[] = [];
    const terms: number[] = [];
    const sessions: number[] = [];
    for (let restores = 0; restores < 3; restores++) {
      const member = members[2] as Replica<Tickets>;
      const session = await member.openSession(PATIENT);
      const { ticket, index } = await member.propose('y', { ...PATIENT, session, sequence: 1 });
      expect(ticket).toBe(2);
      for (const old of sessions)
        await expect(member.propose('y', { ...PATIENT, session: old, sequence: 1 })).rejects.toMatchObject({
          code: 'session_expired',
        });
      sessions.push(session);
      indexes.push(index);
      terms.push(member.status()?.term ?? 0);
      await untilThreeVoters(member);
      await Promise.all(members.map((each) => each.stop()));
      if (restores === 2) break;
      const disk = new SimulatedFileSystem();
      await restoreReplica(optionsOn(disk, { cluster }), backup);
      members = await startAll(disk);
    }
    for (const numbers of [indexes, terms, sessions]) {
      expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
      expect(numbers.at(-1)).toBeLessThanOrEqual(floorAt(Date.now(), 0));
    }
  });

  it('starts on at most one member if the backup was restored on every member', async () => {
    const { backup } = await stoppedMember();
    const [cluster, disk] = [await threeAddresses(), new SimulatedFileSystem()];
    const all = Object.keys(cluster).map((id) => optionsOn(disk, { id, cluster }));
    for (const options of all) await restoreReplica(options, backup);
    const starts = await Promise.allSettled(all.map(start));
    const refusals = starts.flatMap((each) => (each.status === 'rejected' ? [String(each.reason)] : []));
    expect(refusals.length).toBeGreaterThanOrEqual(2);
    for (const refusal of refusals) expect(refusal).toContain('different cluster');
  });

  it('keeps only one member running when separately restored members meet', async () => {
    const { backup } = await stoppedMember();
    const [cluster, real, disk] = [await threeAddresses(), await threeAddresses(), new SimulatedFileSystem()];
    const failures = new Map<string, string>();
    for (const [id, listen] of Object.entries(real)) {
      await restoreReplica(optionsOn(disk, { id, cluster }), backup);
      const { closed } = await start(optionsOn(disk, { id, cluster, listen }));
      closed.catch((error: Error) => failures.set(id, error.message));
    }
    const portOf = (address = ''): number => Number(address.split(':')[1]);
    for (const [id, address] of Object.entries(cluster)) {
      const proxy = createServer((near) =>
        pipeline(near, connect(portOf(real[id]), '127.0.0.1'), near, () => undefined),
      );
      proxy.listen(portOf(address), '127.0.0.1');
      onTestFinished(() => void proxy.close());
    }
    await until('two members to stop', () => failures.size >= 2);
    const refusal = expect.stringContaining('different cluster') as string;
    expect(Object.fromEntries(failures)).toEqual({ b: refusal, c: refusal });
  });

  it('cannot be made from a corrupted backup, and the attempt leaves no file behind', async () => {
    const { backup } = await stoppedMember();
    const spoiled: Uint8Array[] = [Buffer.concat([backup, Buffer.of(0)])];
    for (let at = 0; at < backup.length; at++)
      spoiled.push(
        backup.subarray(0, at),
        backup.map((byte, where) => (where === at ? byte ^ 1 : byte)),
      );
    const disk = new SimulatedFileSystem();
    for (const bytes of spoiled) {
      await expect(restoreReplica(optionsOn(disk), bytes)).rejects.toMatchObject({ code: 'invalid_backup' });
      expect(contentsOf(disk)).toEqual({});
    }
    await restoreReplica(optionsOn(disk), backup);
    expect((await sellOn(disk)).buyers).toEqual(['x', 'z']);
  });

  it('cannot be made if the backup, the target directory or the clock is unsuitable', async () => {
    const { disk, backup } = await stoppedMember();
    const before = contentsOf(disk);
    const elsewhere = optionsOn(disk, { dataDirectory: '/new' });
    await expect(
      restoreReplica(elsewhere, Buffer.from('seaworthy-backup 1\n{"cluster":"seaworthy"}\n')),
    ).rejects.toThrow('backup of the key-value server');
    await expect(restoreReplica(optionsOn(disk), backup)).rejects.toThrow('has data already');
    await expect(restoreReplica({ ...elsewhere, clock: clockAt(Date.UTC(2070)) }, backup)).rejects.toThrow(
      'correct the clock',
    );
    await expect(restoreReplica(elsewhere, 'backup.bin' as never)).rejects.toThrow('createReadStream');
    expect(contentsOf(disk)).toEqual(before);
    expect(await disk.kind('/new')).toBe(null);
  });

  it('cannot be made if the state machine fails to restore the backup, and the attempt leaves no file behind', async () => {
    const { backup } = await stoppedMember();
    const disk = new SimulatedFileSystem();
    const stateMachine = (): Tickets =>
      Object.assign(new Tickets(), { restore: (): unknown => JSON.parse('{') });
    await expect(restoreReplica(optionsOn(disk, { stateMachine }), backup)).rejects.toThrow(
      'restore() threw',
    );
    expect(contentsOf(disk)).toEqual({});
  });

  it('uses higher indexes than its backup even if the clock is behind', async () => {
    const { backup, index } = await stoppedMember();
    const disk = new SimulatedFileSystem();
    const events: ReplicaEvent[] = [];
    await restoreReplica(
      optionsOn(disk, { clock: clockAt(0), onEvent: (event) => events.push(event) }),
      backup,
    );
    expect(events).toMatchObject([{ type: 'warning', code: 'ahead_of_clock' }]);
    expect((await sellOn(disk)).index).toBeGreaterThan(index);
  });

  it('is complete, or can be restored again, after a power failure at any point', async () => {
    const { backup, index } = await stoppedMember();
    const random = new SeededRandom(1);
    for (let isDone = false, calls = 1; !isDone; calls++) {
      const disk = new SimulatedFileSystem();
      disk.cutPowerAfter(calls);
      isDone = await restoreReplica(optionsOn(disk), backup).then(
        () => true,
        () => false,
      );
      disk.crash({ random, chance: 0.5 });
      const isStored = disk.files().some((path) => path.endsWith('.snap'));
      if (!isStored) await restoreReplica(optionsOn(disk), backup);
      const sold = await sellOn(disk);
      expect(sold.buyers).toEqual(['x', 'z']);
      expect(sold.index).toBeGreaterThan(index);
    }
  });
});

describe('a cluster that begins empty', () => {
  it('does not mistake a session of another cluster for its own, even right after its start', async () => {
    const cluster = await threeAddresses();
    const sessions: number[] = [];
    for (let round = 0; round < 2; round++) {
      const disk = new SimulatedFileSystem();
      const members = await Promise.all(
        Object.keys(cluster).map((id) => start(optionsOn(disk, { id, cluster }))),
      );
      const member = members[1] as Replica<Tickets>;
      const opened = await Promise.all(Array.from({ length: 20 }, () => member.openSession(PATIENT)));
      expect(Math.min(...opened)).toBeGreaterThan(Math.max(0, ...sessions));
      for (const session of sessions)
        await expect(member.propose('x', { ...PATIENT, session, sequence: 1 })).rejects.toMatchObject({
          code: 'session_expired',
        });
      sessions.push(...opened);
      await Promise.all(members.map((each) => each.stop()));
    }
  });
});

describe('a recovered cluster', () => {
  it('answers a retry only if the command is known to have been committed', async () => {
    const disk = new SimulatedFileSystem();
    const old = await start(optionsOn(disk));
    const sure = { ...PATIENT, session: await old.openSession(PATIENT), sequence: 1 };
    const doubtful = { ...PATIENT, session: await old.openSession(PATIENT), sequence: 1 };
    const answer = await old.propose('x', sure);
    await old.stop();
    // Simulate a killed member, whose record does not yet show that its last entries were committed.
    const note = disk.contents('/a/note');
    const again = await start(optionsOn(disk));
    await again.propose('y', doubtful);
    await again.stop();
    disk.put('/a/note', note);

    await recoverReplica(optionsOn(disk));
    const replica = await start(optionsOn(disk));
    expect(await replica.propose('x', sure)).toEqual(answer);
    await expect(replica.propose('y', doubtful)).rejects.toMatchObject({ code: 'session_expired' });
    expect(replica.stateMachine.buyers).toEqual(['x', 'y']);
  });

  it("continues from the survivor's data, and refuses former members that return with their old data", async () => {
    const cluster = await threeAddresses();
    const disk = new SimulatedFileSystem();
    const optionsOf = (id: string): Options => optionsOn(disk, { id, cluster });
    const [a, b, c] = await Promise.all([
      start(optionsOf('a')),
      start(optionsOf('b')),
      start(optionsOf('c')),
    ]);
    await a.propose('x', PATIENT);
    await expect(recoverReplica(optionsOf('a'))).rejects.toMatchObject({ code: 'locked' });
    await a.stop();
    const session = await b.openSession(PATIENT);
    const lost = await b.propose('y', { ...PATIENT, session, sequence: 1 });
    await Promise.all([b.stop(), c.stop()]);

    const before = contentsOf(disk);
    const found = await recoverReplica(optionsOf('a'), { dryRun: true });
    expect((await recoverReplica(optionsOf('b'), { dryRun: true })).index).toBeGreaterThan(found.index);
    await expect(recoverReplica(optionsOf('a'), { dryrun: true } as never)).rejects.toThrow('dryRun');
    expect(contentsOf(disk)).toEqual(before);
    expect(await recoverReplica(optionsOf('a'))).toEqual(found);

    const first = await start(optionsOf('a'));
    await expect(start(optionsOf('b'))).rejects.toThrow('different cluster');
    const [second] = await Promise.all([
      start({ ...optionsOf('b'), dataDirectory: '/new-b' }),
      start({ ...optionsOf('c'), dataDirectory: '/new-c' }),
    ]);
    await untilThreeVoters(first);
    expect(await second.openSession(PATIENT)).toBeGreaterThan(session);
    await expect(second.propose('y', { ...PATIENT, session, sequence: 1 })).rejects.toMatchObject({
      code: 'session_expired',
    });
    const { index, time } = await second.propose('z', PATIENT);
    expect(index).toBeGreaterThan(lost.index);
    expect(time).toBeGreaterThanOrEqual(lost.time);
    expect(second.stateMachine.buyers).toEqual(['x', 'z']);
  });

  it('loses nothing and reuses no index after a power failure at any point', async () => {
    const { disk: sound, index } = await stoppedMember();
    const { note } = await inspectStorage('/a', sound);
    const random = new SeededRandom(1);
    const seen = { untouched: 0, between: 0, done: 0 };
    for (let isDone = false, calls = 1; !isDone; calls++) {
      const disk = sound.copy();
      disk.cutPowerAfter(calls);
      isDone = await recoverReplica(optionsOn(disk)).then(
        () => true,
        () => false,
      );
      disk.crash({ random, chance: 0.5 });
      const after = await inspectStorage('/a', disk);
      const state =
        after.note?.text === note?.text ? 'untouched' : after.snapshots.length < 2 ? 'between' : 'done';
      seen[state]++;
      if (state === 'between') await expect(start(optionsOn(disk))).rejects.toThrow('recoverReplica() again');
      if (state !== 'done') await recoverReplica(optionsOn(disk));
      const sold = await sellOn(disk);
      expect(sold.buyers).toEqual(['x', 'y', 'z']);
      expect(sold.index).toBeGreaterThan(index + 1_000_000);
    }
    expect(Math.min(...Object.values(seen))).toBeGreaterThan(2);
  });

  it('applies no command twice to a state machine that has kept its state', async () => {
    const disk = new SimulatedFileSystem();
    const old = await start(optionsOn(disk));
    await old.propose('x', PATIENT);
    await old.stop();
    await recoverReplica(optionsOn(disk, { stateMachine: Object.assign(new Tickets(), { buyers: ['x'] }) }));
    expect((await sellOn(disk)).buyers).toEqual(['x', 'z']);
  });

  it('keeps the log if the state machine cannot restore its snapshot', async () => {
    const { disk } = await stoppedMember();
    const stateMachine = Object.assign(new Tickets(), {
      restore(this: Tickets, buyers: string[]): void {
        if (buyers.length > 1) throw new Error('too large');
        this.buyers = buyers;
      },
    });
    await expect(recoverReplica(optionsOn(disk, { stateMachine }))).rejects.toThrow('too large');
    expect((await inspectStorage('/a', disk)).snapshots).toHaveLength(1);
    await expect(recoverReplica(optionsOn(disk, { stateMachine }))).rejects.toThrow('applied twice');
    await recoverReplica(optionsOn(disk));
    expect((await sellOn(disk)).buyers).toEqual(['x', 'y', 'z']);
  });

  it('cannot be made from the directory of another program or member, and leaves that directory unchanged', async () => {
    const { disk, backup } = await stoppedMember();
    const storage = await openStorage({
      directory: '/other',
      clusterId: 'seaworthy',
      nodeId: 'a',
      fileSystem: disk,
      segmentBytes: 4096,
    });
    await storage.close();
    const before = contentsOf(disk);
    const foreign = optionsOn(disk, { dataDirectory: '/other' });
    await expect(recoverReplica(foreign)).rejects.toMatchObject({ code: 'wrong_cluster' });
    await expect(restoreReplica(foreign, backup)).rejects.toMatchObject({ code: 'wrong_cluster' });
    await expect(
      recoverReplica(optionsOn(disk, { id: 'b', cluster: { b: '127.0.0.1:0' }, dataDirectory: '/a' })),
    ).rejects.toMatchObject({ code: 'wrong_node' });
    expect(contentsOf(disk)).toEqual(before);
  });
});
