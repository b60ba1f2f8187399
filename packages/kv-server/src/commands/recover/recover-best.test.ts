import { nodeId, term, type Entry, type LogIndex, type LogPosition, type StoredLog } from '@seaworthy/core';
import { configuration, encodeConfiguration } from '@seaworthy/core/internal';
import { SeededRandom } from '@seaworthy/core/testing';
import {
  floorAt,
  decodeRecord,
  encodeRecord,
  type MemberIdentity,
  newRecord,
} from '@seaworthy/replica/internal';
import { openStorage, type Storage } from '@seaworthy/storage-fs';
import { SimulatedFileSystem } from '@seaworthy/storage-fs/testing';
import { describe, expect, it } from 'vitest';
import { encodeSuccession } from '../../machine/entries/succession.ts';

import { inspectSurvivors, recoverBest } from './recover-best.ts';

const IDENTITY = 'a'.repeat(32);
const NOW_MS = 1_800_000_000_000;
const CLOCK = { wallNow: () => NOW_MS };
const CHOSEN: Omit<MemberIdentity, 'id'> = {
  identity: IDENTITY,
  founders: { n1: 'b'.repeat(32), n2: 'c'.repeat(32), n3: 'd'.repeat(32) },
  addresses: { n1: '10.0.0.1:7500', n2: '10.0.0.2:7500', n3: '10.0.0.3:7500' },
  since: 0,
  wants: 'voter',
  replaces: null,
  names: ['n1', 'n2', 'n3'],
  removed: false,
};

function entry(index: number, ofTerm: number, text = `entry ${index}`): Entry {
  return { index: index as LogIndex, term: term(ofTerm), kind: 'command', data: Buffer.from(text) };
}

function open(disk: SimulatedFileSystem, name: string, repair = false): Promise<Storage> {
  const random = new SeededRandom(1);
  const place = { directory: `/${name}`, clusterId: 'harbour', nodeId: name };
  return openStorage({ ...place, fileSystem: disk, random, segmentBytes: 4096, repair });
}

/** Creates a node of a three-node cluster, whose log holds entries of these terms. */
async function node(
  disk: SimulatedFileSystem,
  name: string,
  terms: readonly number[],
  more: Partial<MemberIdentity> = {},
): Promise<void> {
  const storage = await open(disk, name);
  await storage.logStore.load();
  const place = { id: nodeId(name), ...CHOSEN, ...more };
  await storage.note.write(encodeRecord({ ...newRecord('e'.repeat(32)), place }));
  for (const [at, ofTerm] of terms.entries())
    await storage.logStore.append({
      hardState: { term: term(ofTerm), votedFor: null },
      entries: [entry(at + 1, ofTerm)],
    });
  await storage.close();
}

interface Contents {
  readonly log: StoredLog;
  readonly place: MemberIdentity | null;
}

async function contentsOf(disk: SimulatedFileSystem, name: string): Promise<Contents> {
  const storage = await open(disk, name, true);
  const log = await storage.logStore.load();
  const note = await storage.note.read();
  await storage.close();
  return { log, place: note === null ? null : decodeRecord(note).place };
}

function segmentOf(disk: SimulatedFileSystem, name: string): string {
  return disk.files().find((path) => path.startsWith(`/${name}/wal/0`)) ?? '';
}

/** Flips one bit in a node's log, at the position where `text` begins. */
function spoil(disk: SimulatedFileSystem, name: string, text: string): void {
  const segment = segmentOf(disk, name);
  disk.flipBit(segment, Buffer.from(disk.contents(segment)).indexOf(text), 0);
}

function positionsOf({ entries }: StoredLog): string {
  return entries
    .map(({ index, term: ofTerm, kind }) => `${index}:${ofTerm}${kind === 'configuration' ? '*' : ''}`)
    .join(' ');
}

describe('the choice of the best copy', () => {
  it('prefers the log that ends in the latest term, and then the longest log', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1, 1, 1, 1]);
    await node(disk, 'n2', [1, 1, 3]);
    await node(disk, 'n3', [1, 1, 3, 3]);
    expect((await inspectSurvivors(['/n1', '/n2'], disk)).best).toBe('/n2');
    expect((await inspectSurvivors(['/n3', '/n1', '/n2', '/n3'], disk)).best).toBe('/n3');
  });

  it('prefers undamaged copies, and reports if a damaged copy has more readable entries', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1, 1]);
    await node(disk, 'n2', [1, 1, 1, 1, 1]);
    spoil(disk, 'n2', 'entry 5');
    const report = await inspectSurvivors(['/n1', '/n2'], disk);
    expect(report.best).toBe('/n1');
    expect(report.why).toContain('/n2, which is damaged, is later');
    expect(report.survivors[1]).toMatchObject({ position: { index: 4, term: 1 } });
    // Together, the two copies may have every entry.
    expect(report.next[0]?.what).toContain("repair each other's damaged data");
    const alone = await inspectSurvivors(['/n2'], disk);
    expect(alone.missing).toContain('everything after the damage');
    expect(alone.next).toHaveLength(1);
  });

  it.each([
    ['another identity', { identity: 'f'.repeat(32) }],
    ['none, as the first release began it', { identity: '' }],
  ])(
    'is refused if the clusters were created separately (identity of the second cluster: %s)',
    async (_, more) => {
      const disk = new SimulatedFileSystem();
      await node(disk, 'n1', [1]);
      await node(disk, 'n2', [1], more);
      await expect(inspectSurvivors(['/n1', '/n2'], disk)).rejects.toThrow('different clusters');
      await expect(recoverBest(['/n1', '/n2'], disk, new SeededRandom(1), CLOCK)).rejects.toThrow(
        'different clusters',
      );
    },
  );

  it('reports which writes may be lost, depending on whether a majority of the voters survives', async () => {
    const disk = new SimulatedFileSystem();
    for (const name of ['n1', 'n2']) await node(disk, name, [1]);
    const two = await inspectSurvivors(['/n1', '/n2'], disk);
    expect(two.missing).toMatch(/^No acknowledged write is missing/);
    expect(two.next[0]?.what).toContain('a majority of the voters');
    const one = await inspectSurvivors(['/n2'], disk);
    expect(one.missing).toContain('stored by 2 of the 3 voters, possibly by n1, n3');
    expect(one.next).toHaveLength(1);
  });
});

describe('a recovery', () => {
  it('keeps every entry and makes the node the only voter of a new cluster', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1, 1, 2]);
    const { recovered, next } = await recoverBest(['/n1'], disk, new SeededRandom(7), CLOCK);
    const { log, place } = await contentsOf(disk, 'n1');
    expect(log.entries.slice(0, 3)).toEqual([entry(1, 1), entry(2, 1), entry(3, 2)]);
    const members = configuration([recovered?.member ?? nodeId('missing')]);
    expect(log.entries.slice(3)).toEqual([
      { index: 4, term: 3, kind: 'command', data: encodeSuccession(floorAt(NOW_MS, 0), 0) },
      { index: 5, term: 3, kind: 'configuration', data: Buffer.from(encodeConfiguration(members)) },
    ]);
    expect(log.hardState).toEqual({ term: 3, votedFor: null });
    expect(place).toMatchObject({ id: recovered?.member, identity: recovered?.identity, since: 5 });
    expect(place?.identity).not.toBe(IDENTITY);
    expect(next[1]?.commands).toContain(
      'seaworthy-server --node-id n3 --cluster-id harbour --join 10.0.0.1:7500',
    );
  });

  it('does not change a node that is already the only voter', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1]);
    await recoverBest(['/n1'], disk, new SeededRandom(7), CLOCK);
    const before = await contentsOf(disk, 'n1');
    const { recovered, next } = await recoverBest(['/n1'], disk, new SeededRandom(8), CLOCK);
    expect(recovered).toBe(null);
    expect(next[0]?.what).toContain('does not need other nodes');
    expect(await contentsOf(disk, 'n1')).toEqual(before);
  });

  it('can be finished by repeating the command after a power failure at any point', async () => {
    const sound = new SimulatedFileSystem();
    await node(sound, 'n1', [1, 1, 2]);
    await node(sound, 'n2', [1, 1]);
    const random = new SeededRandom(3);
    const seen = { untouched: 0, between: 0, done: 0 };
    for (let finished = false, calls = 1; !finished; calls++) {
      for (const chance of [0, 0.5, 1]) {
        const disk = sound.copy();
        disk.cutPowerAfter(calls);
        finished = await recoverBest(['/n1', '/n2'], disk, random, CLOCK).then(
          () => true,
          () => false,
        );
        disk.crash({ random, chance });
        const { log, place } = await contentsOf(disk, 'n1');
        const isNew = place?.identity !== IDENTITY;
        const hasVote = log.entries.length === 5;
        // A node that holds the new entry must no longer belong to the old cluster. That cluster could mistake the
        // entry for one of its own.
        if (log.entries.length > 3) expect(isNew).toBe(true);
        expect(place?.removed).toBe(false);
        seen[hasVote ? 'done' : isNew ? 'between' : 'untouched'] += 1;
        if (isNew && !hasVote) {
          const [half] = (await inspectSurvivors(['/n1', '/n2'], disk)).survivors;
          expect(half).toMatchObject({ isHalfDone: true, member: 'n1' });
        }

        await recoverBest(hasVote ? ['/n1'] : ['/n1', '/n2'], disk, random, CLOCK);
        const after = await contentsOf(disk, 'n1');
        expect(positionsOf(after.log)).toMatch(/^1:1 2:1 3:2 (4:[34] 5:[34]|4:3 5:4 6:4)\*$/);
        const members = configuration([after.place?.id ?? nodeId('missing')]);
        expect(after.log.entries.at(-1)?.data).toEqual(Buffer.from(encodeConfiguration(members)));
      }
    }
    expect(Math.min(seen.untouched, seen.between, seen.done)).toBeGreaterThan(2);
  });

  it('keeps the entries before the damage, and the readable entries directly after it', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1, 1, 1, 1, 1]);
    const other = disk.copy();
    spoil(disk, 'n1', 'entry 4');
    await recoverBest(['/n1'], disk, new SeededRandom(1), CLOCK);
    expect(positionsOf((await contentsOf(disk, 'n1')).log)).toBe('1:1 2:1 3:1 4:3 5:3*');

    // Damage the record of a term, which lies between two entries.
    const segment = segmentOf(other, 'n1');
    const third = Buffer.from(other.contents(segment)).indexOf('entry 3');
    other.flipBit(segment, third - 45, 0);
    expect((await inspectSurvivors(['/n1'], other)).survivors[0]?.position.index).toBe(2);
    await recoverBest(['/n1'], other, new SeededRandom(1), CLOCK);
    const { log } = await contentsOf(other, 'n1');
    expect(positionsOf(log)).toBe('1:1 2:1 3:1 4:1 5:1 6:3 7:3*');
    expect(log.lost).toBe(undefined);
  });

  it('continues from a snapshot that was received just before the node stopped', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1, 1]);
    const storage = await open(disk, 'n1');
    const position = { index: 9, term: 2 } as LogPosition;
    const members = configuration(['n1', 'n2'].map(nodeId));
    async function* state(): AsyncGenerator<Uint8Array> {
      yield await Promise.resolve(Buffer.from('state'));
    }
    await storage.snapshotStore.write({ ...position, id: 's', configuration: members }, state());
    await storage.close();
    expect((await inspectSurvivors(['/n1'], disk)).survivors[0]).toMatchObject({ position, members });
    expect((await recoverBest(['/n1'], disk, new SeededRandom(1), CLOCK)).recovered?.kept).toEqual(position);
    const { log } = await contentsOf(disk, 'n1');
    expect(log.base).toEqual(position);
    expect(positionsOf(log)).toBe('10:3 11:3*');
  });

  it('replaces a damaged note file, but refuses a note file that a later release wrote', async () => {
    const disk = new SimulatedFileSystem();
    await node(disk, 'n1', [1]);
    await node(disk, 'n2', [1, 1]);
    const later = disk.copy();
    disk.flipBit('/n2/note', 40, 0);
    expect((await recoverBest(['/n1', '/n2'], disk, new SeededRandom(1), CLOCK)).best).toBe('/n2');
    later.put('/n2/note', Buffer.from('seaworthy note format 2\n'));
    await expect(recoverBest(['/n1', '/n2'], later, new SeededRandom(1), CLOCK)).rejects.toThrow('format 2');
  });
});
