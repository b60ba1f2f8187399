import { cp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it, onTestFinished, vi } from 'vitest';

import { Replay } from '../../../commands/archive/replay.ts';
import { restore } from '../../../commands/restore/restore.ts';
import type { KvServer } from '../../../server/kv-server.ts';
import { SECRET } from '../../../testing/server-cluster.ts';
import { ArchivedCluster, DAY_SECONDS, printedBy } from './archived-cluster.test.support.ts';

const COMPACTING = { snapshotEveryEntries: 10, keepEntries: 0 };
const ROOT = { user: 'root', password: 'the password of root' };

/** Writes until the server has taken two more snapshots, so that its log is compacted past the first write. */
async function writePastSnapshots(world: ArchivedCluster, server: KvServer): Promise<void> {
  const first = server.status()?.last ?? 0;
  await until('the log to be compacted', async () => {
    await world.kv.increment('count');
    return (server.status()?.snapshot ?? 0) > first + 20;
  });
}

async function turnAccessOn(world: ArchivedCluster, server: KvServer): Promise<void> {
  const { access } = world.kv;
  await access.setUser(ROOT.user, { password: ROOT.password, roles: ['root'] });
  await access.setRole('all', [{ prefix: '', access: 'readwrite' }]);
  await access.setUser('ann', { password: 'the password of ann', roles: ['all'] });
  await access.enable();
  await world.connect([server], ROOT);
}

describe('the archiver', () => {
  it('writes no object while the cluster is idle, although the log grows', async () => {
    const world = await ArchivedCluster.create();
    const server = await world.startOne();
    // While a lease exists, the leader writes its time every two seconds.
    await world.kv.put('k', '1', { ttlMs: 600_000 });
    const archiver = await world.archiver();
    const [objects, last] = [await world.objects(), server.status()?.last ?? 0];
    await until('the leader to write its time', () => (server.status()?.applied ?? 0) > last);
    world.second += 30;
    await archiver.round();
    expect(await world.objects()).toEqual(objects);
  });

  it('shares an archive with a second archiver, and either stores the last write when it is stopped', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const both = await Promise.all([world.archiver(), world.archiver()]);
    for (let count = 0; count < 10; count++) {
      await world.kv.increment('count');
      await Promise.all(both.map((archiver) => archiver.round()));
    }
    for (const archiver of both) {
      await world.kv.increment('count');
      await archiver.stop();
      expect(await world.keysAt('end')).toEqual(await world.liveKeys());
    }
    expect(await world.objects('line-2')).toEqual([]);
    expect(await world.problems()).toEqual([]);
    expect((await world.history('count')).lines).toHaveLength(12);
  });

  it('stores entries that are larger than a page, and takes a base once they outweigh the old one', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const archiver = await world.archiver();
    const value = 'x'.repeat(900_000);
    for (let count = 0; count < 7; count++)
      await world.kv.transaction({
        then: ['a', 'b', 'c'].map((name) => ({ put: `${name}${count}`, value })),
      });
    await archiver.round();
    expect(Object.values(await world.keysAt('end')).filter((each) => each === value)).toHaveLength(21);
    expect(await world.objects('bases')).toHaveLength(1);
    world.second += 60;
    await archiver.round();
    expect(await world.objects('bases')).toHaveLength(2);
  });

  it('finds the entries that it lacks on every member, although they have taken snapshots', async () => {
    const world = await ArchivedCluster.create();
    const [first, , last] = (await world.startThree(COMPACTING)) as [KvServer, KvServer, KvServer];
    await world.connect([first]);
    await world.archiver();
    await until('the report to reach every member', () => last.status()?.archiveBehindMs !== undefined);
    await writePastSnapshots(world, last);
    await world.connect([last]);
    const archiver = await world.archiver();
    expect(archiver.events.map(({ type }) => type)).not.toContain('gap');
    expect(await world.keysAt({ revision: 2 })).toEqual({ count: '2' });
  });

  it('records a gap and takes a new base if the log was compacted past it', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne('n1', COMPACTING);
    await world.kv.put('gone', '1');
    await world.archiver();
    // A node that has restarted knows of no archive.
    await world.cluster.stop('n1');
    const server = await world.startOne('n1', COMPACTING);
    await world.kv.delete('gone');
    await writePastSnapshots(world, server);
    const { revision } = await world.kv.put('k', '1');
    const archiver = await world.archiver();

    expect(archiver.events).toMatchObject([{ type: 'gap', after: 1, before: revision }, { type: 'base' }]);
    await expect(world.keysAt({ revision: 5 })).rejects.toThrow(
      new RegExp(`has a gap[^]*before it: revision 1\\b[^]*after it: revision ${revision}`),
    );
    expect(await world.keysAt('end')).toEqual(await world.liveKeys());
    expect(await world.problems()).toEqual([]);
    const { lines, errors } = await world.history('gone');
    expect(lines.map((line) => line.split('\t').slice(1, 4))).toEqual([
      ['1', '(unknown)', 'put'],
      ['?', '(unknown)', 'delete'],
    ]);
    expect(errors).toContain('has a gap');
  });

  it('takes the base that a crashed archiver did not finish', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    await world.kv.put('k', '1');
    await world.archiver();
    await rm(join(world.location, 'line-1/bases'), { recursive: true });
    await expect(world.keysAt('end')).rejects.toThrow('no archiver has finished a base');
    expect(await world.problems()).toHaveLength(1);
    await world.archiver();
    expect(await world.keysAt('end')).toEqual({ k: '1' });
  });

  it.each(['', 'line-1/bases'])(
    'notices within a minute that "%s" was deleted from an idle archive',
    async (folder) => {
      const world = await ArchivedCluster.create();
      await world.startOne();
      await world.kv.put('k', '1');
      const archiver = await world.archiver();
      await rm(join(world.location, folder), { recursive: true });
      world.second += 60;
      await archiver.round();
      await archiver.round();
      expect(await world.keysAt('end')).toEqual({ k: '1' });
    },
  );

  it('needs the role root', async () => {
    const world = await ArchivedCluster.create();
    const server = await world.startOne('n1', { secret: SECRET });
    await turnAccessOn(world, server);
    await world.connect([server], { user: 'ann', password: 'the password of ann' });
    await expect(world.archiver()).rejects.toMatchObject({ code: 'permission_denied' });
    const answer = await fetch(`${server.clientUrl}/v1/archive/entries?after=1`, { method: 'POST' });
    expect(answer.status).toBe(401);
  });

  it('shows in the metrics and in the findings of doctor', async () => {
    const world = await ArchivedCluster.create();
    const server = await world.startOne();
    const metrics = async (): Promise<string> => await (await fetch(`${server.clientUrl}/metrics`)).text();
    expect(await metrics()).not.toMatch(/^seaworthy_archive_lag_seconds/m);
    await world.archiver();
    expect(await metrics()).toMatch(/^seaworthy_archive_lag_seconds \d/m);
    expect(await world.kv.examine()).toContainEqual(
      expect.objectContaining({ about: 'archive', level: 'good' }),
    );
    const report = `archive=${'0'.repeat(16)}&stored=0&behindMs=120000`;
    await fetch(`${server.clientUrl}/v1/archive/entries?${report}`, { method: 'POST' });
    expect(await world.kv.examine()).toContainEqual(
      expect.objectContaining({ about: 'archive', level: 'bad' }),
    );
  });
});

describe('retention', () => {
  /** Counts the days in the key `day`. */
  async function passDays(
    world: ArchivedCluster,
    archiver: { round(): Promise<void> },
    days: number,
  ): Promise<void> {
    for (let day = 0; day < days; day++) {
      world.second += DAY_SECONDS;
      await world.kv.increment('day');
      await archiver.round();
    }
  }

  it('keeps the whole period, and deletes what is much older', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const archiver = await world.archiver({ retainMs: 3 * DAY_SECONDS * 1_000 });
    await passDays(world, archiver, 11);
    expect(await world.keysAt({ second: world.second - 3 * DAY_SECONDS })).toEqual({ day: '7' });
    await expect(world.keysAt({ revision: 4 })).rejects.toThrow('the archive begins later');
    expect((await world.objects('log')).length).toBeLessThan(8);
    expect(await world.problems()).toEqual([]);
  });

  it("deletes nothing if only the leader's clock says that the period has passed", async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const now = world.second * 1_000;
    await passDays(world, await world.archiver({ retainMs: DAY_SECONDS * 1_000, wallNow: () => now }), 5);
    expect(await world.keysAt({ revision: 1 })).toEqual({ day: '1' });
  });

  it.each([400, -400])(
    'keeps to the period after both clocks were off by %d days for a moment',
    async (days) => {
      const world = await ArchivedCluster.create();
      await world.startOne();
      let monotonic = 0;
      const archiver = await world.archiver({
        retainMs: 3 * DAY_SECONDS * 1_000,
        monotonicNow: () => (monotonic += 3_600_000),
      });
      await passDays(world, archiver, 2);
      for (const step of [days, -days]) {
        world.second += step * DAY_SECONDS;
        await passDays(world, archiver, 1);
      }
      expect(await world.keysAt({ revision: 2 })).toEqual({ day: '2' });
      await passDays(world, archiver, 8);
      await expect(world.keysAt({ revision: 3 })).rejects.toThrow('the archive begins later');
    },
  );

  it('is not taken for damage by a restore or a history that it overtakes', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const archiver = await world.archiver({ retainMs: DAY_SECONDS * 1_000 });
    await passDays(world, archiver, 1);
    const load = Replay.load.bind(Replay);
    const spy = vi.spyOn(Replay, 'load');
    onTestFinished(() => spy.mockRestore());
    const expireAtNextLoad = (): unknown =>
      spy.mockImplementationOnce((outline, base) =>
        passDays(world, archiver, 4).then(() => load(outline, base)),
      );
    expireAtNextLoad();
    expect(await world.keysAt('end')).toEqual({ day: '5' });
    expireAtNextLoad();
    const { code, lines, errors } = await world.history('day');
    expect([code, lines.at(-1)?.at(-1), errors]).toEqual([0, '9', expect.stringContaining('expired while')]);
  });

  it('deletes nothing in favour of a damaged base', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const archiver = await world.archiver({ retainMs: 2 * DAY_SECONDS * 1_000 });
    await passDays(world, archiver, 2);
    await writeFile(join(world.location, (await world.objects('bases')).at(-1) ?? ''), 'garbage');
    await passDays(world, archiver, 3);
    expect(await world.keysAt({ revision: 1 })).toEqual({ day: '1' });
    expect(archiver.events.map(({ type }) => type)).toContain('damage');
  });

  it('never deletes the last state of a cluster that an empty one has replaced', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const old = await world.archiver();
    await world.kv.put('precious', 'yes');
    await old.round();
    await world.cluster.stop('n1');
    await world.startOne('empty');
    await passDays(world, await world.archiver({ retainMs: DAY_SECONDS * 1_000 }), 5);

    await expect(world.keysAt('end')).rejects.toThrow(/Name one of these lines[^]*line-1[^]*line-2/);
    expect(await world.keysAt('end', join(world.location, 'line-1'))).toEqual({ precious: 'yes' });
    expect(await world.keysAt('end', join(world.location, 'line-2/'))).toEqual({ day: '5' });
  });
});

describe('lines', () => {
  it('go on with a restored cluster, and a time or revision finds its own line', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const old = await world.archiver();
    for (const value of ['good', 'mistake']) {
      world.second += 10;
      await world.kv.put('k', value);
      await old.round();
    }
    await world.cluster.stop('n1');
    const flags = [
      '--to',
      world.time(-5),
      '--node-id',
      'r',
      '--data-dir',
      join(world.cluster.directory, 'r'),
    ];
    await printedBy(() => restore([world.location, ...flags]));
    world.second += 10;
    await world.startOne('r');
    const archiver = await world.archiver();
    await world.kv.put('other', '1');
    await archiver.round();

    expect(await world.keysAt('end')).toEqual({ k: 'good', other: '1' });
    expect(await world.keysAt({ revision: 2 })).toEqual({ k: 'mistake' });
    expect(await world.keysAt({ second: world.second - 15 })).toEqual({ k: 'good' });
    const { lines } = await world.history('k');
    expect(lines.map((line) => line.split('\t').at(-1))).toEqual(['good', 'mistake', 'good']);
  });

  it('are told apart if the old cluster still runs, although it is idle', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    await world.kv.put('k', 'production');
    const old = await world.archiver();
    const flags = ['--node-id', 'r', '--data-dir', join(world.cluster.directory, 'r')];
    await printedBy(() => restore([world.location, ...flags]));
    await world.startOne('r');
    const drill = await world.archiver();
    for (let minute = 0; minute < 3; minute++) {
      world.second += 60;
      await world.kv.put('k', 'drill');
      await Promise.all([old.round(), drill.round()]);
    }
    expect(old.events.map(({ type }) => type)).toContain('shared');
    for (const point of ['end', { second: world.second - 1 }] as const)
      await expect(world.keysAt(point)).rejects.toThrow('Name one of these lines');
  });

  it('each show their own value of a key, even if it has the same revision', async () => {
    const world = await ArchivedCluster.create();
    for (const name of ['lost', 'new']) {
      await world.startOne(name);
      await world.kv.put('k', name);
      await world.archiver();
    }
    expect((await world.history('k')).lines.map((line) => line.split('\t').at(-1))).toEqual(['lost', 'new']);
  });

  it('part where the cluster has gone back to a copy of its disk', async () => {
    const world = await ArchivedCluster.create();
    const [data, copy] = ['n1', 'copy'].map((name) => join(world.cluster.directory, name)) as [
      string,
      string,
    ];
    await world.startOne();
    await world.archiver();
    await world.cluster.stop('n1');
    await cp(data, copy, { recursive: true });
    await world.startOne();
    await world.kv.put('k', 'first');
    await world.archiver();
    await world.cluster.stop('n1');
    await world.startOne('n1', { dataDirectory: copy });
    for (const value of ['second', 'third']) await world.kv.put('k', value);
    const { events } = await world.archiver();

    expect(events[0]).toMatchObject({ type: 'line', wentBack: true });
    expect(await world.keysAt('end', join(world.location, 'line-1'))).toEqual({ k: 'first' });
    expect(await world.keysAt('end', join(world.location, 'line-2'))).toEqual({ k: 'third' });
  });
});

describe('history', () => {
  it('names the user of each change, and tells an expiry from a deletion', async () => {
    const world = await ArchivedCluster.create();
    const server = await world.startOne('n1', { secret: SECRET });
    await turnAccessOn(world, server);
    const root = world.kv;
    const archiver = await world.archiver();
    const ann = await world.connect([server], { user: 'ann', password: 'the password of ann' });
    await root.put('c/a', 'two\nlines');
    await ann.put('c/b', Uint8Array.of(255), { ttlMs: 200 });
    await ann.put('other', 'x');
    await until('the lease to expire', async () => (await ann.get('c/b')) === null);
    await ann.delete('c/a');
    await archiver.round();

    const { lines } = await world.history('--prefix', 'c/');
    expect(lines.map((line) => line.split('\t').slice(1, 5).join(' '))).toEqual([
      '1 root put c/a',
      '2 ann put c/b',
      '4 (lease expired) delete c/b',
      '5 ann delete c/a',
    ]);
    const [put] = (await world.history('c/b', '--json')).lines;
    expect(JSON.parse(put ?? '')).toMatchObject({ time: world.time(), user: 'ann', valueBase64: '/w==' });
    expect(
      (await world.history('--prefix', 'c/', '--at', '2')).lines.map((line) => JSON.parse(line) as object),
    ).toEqual([
      { key: 'c/a', value: 'two\nlines', more: true },
      { key: 'c/b', valueBase64: '/w==', lease: expect.any(Number) as number, ttlMs: 200 },
    ]);
    expect((await world.history('--prefix', 'c/', '--at', '5')).lines).toEqual(['[]']);
    expect((await world.history('--prefix', 'c/', '--at', '6')).lines).toEqual([]);
  });
});
