import { copyFile, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { describe, expect, it } from 'vitest';

import { EXIT } from '../../../commands/exit-codes.ts';
import { restore } from '../../../commands/restore/restore.ts';
import { ArchivedCluster, DAY_SECONDS, printedBy } from './archived-cluster.test.support.ts';

/** An archive in which `k` became 1, 2 and 3 at these revisions, in consecutive seconds and segments. */
async function threeWrites(key: string | null = null): Promise<ArchivedCluster> {
  const world = await ArchivedCluster.create();
  world.key = key;
  await world.startOne();
  const archiver = await world.archiver();
  for (const value of ['1', '2', '3']) {
    world.second++;
    await world.kv.put('k', value);
    await archiver.round();
  }
  return world;
}

async function flipByte(path: string, at: number): Promise<void> {
  const bytes = await readFile(path);
  bytes[at] = (bytes[at] as number) ^ 1;
  await writeFile(path, bytes);
}

describe('a restore to a revision', () => {
  it('equals the store at each revision, also within an entry and among leases that expire together', async () => {
    const world = await ArchivedCluster.create();
    const server = await world.startOne();
    const archiver = await world.archiver();
    const { kv } = world;
    const entriesBefore = server.status()?.last ?? 0;
    await Promise.all(Array.from({ length: 30 }, (_, at) => kv.put(`k${at % 7}`, `${at}`)));
    await Promise.all(['a', 'b', 'c'].map((name) => kv.put(`leased/${name}`, name, { ttlMs: 300 })));
    await kv.transaction({ then: [{ delete: 'k1' }, { put: 'k9', value: 'x' }] });
    await until('the leases to expire', async () => (await kv.get('leased/c')) === null);
    const { revision: last } = await kv.put('end', 'yes');
    await archiver.round();

    expect((server.status()?.last ?? 0) - entriesBefore).toBeLessThan(last / 2);
    for (let revision = 1; revision <= last; revision++)
      expect(await world.keysAt({ revision }), `revision ${revision}`).toEqual(
        await world.liveKeys(revision),
      );
  });

  it('names the nearest revision if the archive does not reach that far', async () => {
    const world = await threeWrites();
    await expect(world.keysAt({ revision: 4 })).rejects.toThrow(/ends earlier[^]*before it: revision 3/);
  });

  it('starts a cluster whose revisions are above all that the archive knows', async () => {
    const world = await threeWrites();
    await world.cluster.stop('n1');
    const flags = ['--node-id', 'r', '--data-dir', join(world.cluster.directory, 'r')];
    expect((await printedBy(() => restore([world.location, '--to', '2', ...flags]))).code).toBe(EXIT.ok);
    await world.startOne('r');
    expect(await world.liveKeys()).toEqual({ k: '2' });
    expect((await world.kv.put('k', 'new')).revision).toBeGreaterThan(3);
  });
});

describe('a restore to a time', () => {
  it('has the writes before that second, even those that were archived much later', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    const archiver = await world.archiver();
    const start = world.second;
    for (const value of ['1', '2']) {
      world.second += 10;
      await world.kv.put('k', value);
    }
    world.second += 10;
    await archiver.round();

    const states = await Promise.all([1, 10, 11, 20, 21].map((at) => world.keysAt({ second: start + at })));
    expect(states).toEqual([{}, {}, { k: '1' }, { k: '1' }, { k: '2' }]);
  });

  it('is refused outside the archive, with the nearest points', async () => {
    const world = await threeWrites();
    await expect(world.keysAt({ second: world.second - 60 })).rejects.toThrow(
      `after it: revision 0 (the nearest time is ${world.time(-2)})`,
    );
    await expect(world.keysAt({ second: world.second + 60 })).rejects.toThrow(/before it: revision 3 /);
  });

  it("takes the times from the leader's clock when a follower serves the archiver", async () => {
    const world = await ArchivedCluster.create();
    const servers = await world.startThree();
    const leader = await world.cluster.leader();
    await world.connect(servers.filter((server) => server !== leader));
    const archiver = await world.archiver();
    world.second += 10;
    await world.kv.put('k', '1');
    world.second += 10;
    await archiver.round();
    expect((await world.history('k')).lines).toEqual([`${world.time(-10)}\t1\t-\tput\tk\t1`]);
  });

  it('is refused among writes whose leader was replaced before the archiver asked it', async () => {
    const world = await ArchivedCluster.create();
    await world.startOne();
    await world.archiver();
    const start = world.second;
    world.second += 10;
    await world.kv.put('k', '1');
    await world.cluster.stop('n1');
    world.second += 10;
    await world.startOne();
    world.second += 10;
    await world.archiver();

    await expect(world.keysAt({ second: start + 5 })).rejects.toThrow(
      /leader was replaced[^]*before it: revision 0[^]*after it: revision 1/,
    );
    expect(await world.keysAt({ second: start + 21 })).toEqual({ k: '1' });
    expect((await world.history('k')).lines[0]).toMatch(/^\S+ to \S+\t1\t/);
  });

  it('asks for a revision if the clock has shown that time twice', async () => {
    const world = await threeWrites();
    const archiver = await world.archiver();
    const end = world.second;
    world.second -= 2;
    await world.kv.put('k', 'again');
    world.second += 10;
    await archiver.round();

    expect(archiver.events.map(({ type }) => type)).toContain('clock');
    await expect(world.keysAt({ second: end - 1 })).rejects.toThrow('at revision 1 and at revision 4');
    expect(await world.keysAt({ second: end + 1 })).toEqual({ k: 'again' });
    expect(await world.keysAt({ revision: 2 })).toEqual({ k: '2' });
  });

  it('does not take a time from a day over which the clock had jumped by mistake', async () => {
    const world = await threeWrites();
    const archiver = await world.archiver({ monotonicNow: () => 0 });
    for (const [step, value] of [
      [DAY_SECONDS, 'ahead'],
      [100 - DAY_SECONDS, 'corrected'],
      [10, 'last'],
    ] as const) {
      world.second += step;
      await world.kv.put('k', value);
      await archiver.round();
    }
    expect(await world.keysAt({ second: world.second - 5 })).toEqual({ k: 'corrected' });
    await expect(world.keysAt({ second: world.second + 5 })).rejects.toThrow(
      /does not reach that time again[^]*before it: revision 6/,
    );
  });

  it.each([
    ['2027-03-01T09:00:02', 'with its zone'],
    ['2027-02-30T09:00:02Z', 'with its zone'],
    ['yesterday', 'with its zone'],
    ['2027-03-01T10:00:02.5+01:00', '2027-03-01T09:00:02Z or 2027-03-01T09:00:03Z'],
  ])('refuses --to %s', async (to, advice) => {
    const { code, errors } = await printedBy(() => restore(['archive', '--verify', '--to', to]));
    expect([code, errors]).toEqual([EXIT.configuration, expect.stringContaining(advice)]);
  });
});

describe('a damaged archive', () => {
  const second = 'line-1/log/000000000002';
  it.each([
    ['missing', (path: string) => rm(path)],
    ['damaged', (path: string) => flipByte(path, 400)],
    ['damaged', (path: string) => writeFile(path, '')],
    ['a copy of another segment', (path: string) => copyFile(path.replace(/2$/, '1'), path)],
  ])('restores only up to a segment that is %s', async (how, damage) => {
    const world = await threeWrites();
    await damage(join(world.location, second));
    for (const point of ['end', { revision: 3 }, { second: world.second }] as const)
      await expect(world.keysAt(point)).rejects.toThrow(
        new RegExp(`${second} is ${how}[^]*before it: revision 1`),
      );
    await expect(world.keysAt({ second: world.second + 60 })).rejects.toThrow(/before it: revision 1\b/);
    expect(await world.keysAt({ revision: 1 })).toEqual({ k: '1' });
    expect(await world.problems()).toEqual([expect.stringContaining(second)]);
    expect(await world.history('k')).toMatchObject({
      code: EXIT.data,
      errors: expect.stringContaining(second) as string,
    });
  });

  it('uses an older base in place of a damaged one, and is refused if there is none', async () => {
    const world = await threeWrites();
    world.second += 8 * DAY_SECONDS;
    await world.archiver();
    const [older = '', newer = ''] = await world.objects('bases');
    await flipByte(join(world.location, newer), 500);
    expect(await world.keysAt('end')).toEqual({ k: '3' });
    expect(await world.problems()).toEqual([expect.stringContaining(newer)]);
    await flipByte(join(world.location, older), 500);
    await expect(world.keysAt('end')).rejects.toThrow(/cannot be used[^]*No point can be restored/);
  });

  it.each(['bases', second])('gets a new base when an archiver starts, if %s is damaged', async (part) => {
    const world = await threeWrites();
    await writeFile(join(world.location, (await world.objects(part))[0] ?? ''), 'garbage');
    const { events } = await world.archiver();
    expect(events.map(({ type }) => type)).toEqual(['damage', 'base']);
    expect(await world.keysAt('end')).toEqual({ k: '3' });
  });

  it('goes on after a gap if its last segment is damaged', async () => {
    const world = await threeWrites();
    await flipByte(join(world.location, 'line-1/log/000000000003'), 50);
    await expect(world.keysAt('end')).rejects.toThrow(/before it: revision 2/);
    await world.archiver();
    expect(await world.keysAt('end')).toEqual({ k: '3' });
  });
});

describe('an encrypted archive', () => {
  it('shows no key or value, and opens only with its key', async () => {
    const world = await threeWrites('a key of sixteen characters');
    const archiver = await world.archiver();
    await world.kv.put('a-secret-name', 'a-secret-value');
    await archiver.round();
    for (const name of await world.objects())
      expect(await readFile(join(world.location, name), 'latin1')).not.toContain('a-secret');
    expect(await world.keysAt('end')).toEqual(await world.liveKeys());

    for (const [key, message] of [
      ['another key of sixteen', 'the key is wrong'],
      [null, 'no key was given'],
    ] as const) {
      world.key = key;
      await expect(world.keysAt('end')).rejects.toThrow(message);
      await expect(world.archiver()).rejects.toThrow(message);
    }
  });
});
