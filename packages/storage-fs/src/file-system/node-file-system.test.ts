import {
  chmod,
  constants,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { configuration } from '@seaworthy/core/internal';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { entry, hardState, write } from '../testing/log-model.test.support.ts';
import { chunksOf, failureOf, joined } from '../testing/opened.test.support.ts';
import { openStorage, type Storage, type StorageOptions } from '../storage.ts';
import { NodeFileSystem } from './node-file-system.ts';

let top: string;
beforeEach(async () => {
  top = await mkdtemp(join(tmpdir(), 'seaworthy-fs-'));
});
afterEach(async () => {
  await rm(top, { recursive: true });
});

function open(options: Partial<StorageOptions> = {}): Promise<Storage> {
  return openStorage({ directory: join(top, 'a/b'), clusterId: 'harbour', nodeId: 'n1', ...options });
}

describe.skipIf(process.platform === 'win32')('the permissions of a data directory', () => {
  const pathsIn = async (directory: string): Promise<string[]> =>
    ['.', ...(await readdir(directory, { recursive: true }))].map((name) => join(directory, name));

  async function openToOthers(paths: readonly string[]): Promise<string[]> {
    const modes = await Promise.all(paths.map(async (path) => (await stat(path)).mode));
    return paths.filter((_, at) => ((modes[at] ?? 0) & 0o077) !== 0);
  }

  it('only the owner has access to a new directory', async () => {
    await (await open()).close();
    expect(await openToOthers(await pathsIn(join(top, 'a')))).toEqual([]);
  });

  it('an existing directory becomes private, but the targets of its links do not', async () => {
    await (await open()).close();
    const [directory, outside] = [join(top, 'a/b'), join(top, 'outside')];
    await writeFile(outside, '');
    await symlink(outside, join(directory, 'link'));
    for (const path of await pathsIn(directory)) await chmod(path, 0o775);
    await (await open()).close();
    expect(await openToOthers(await pathsIn(directory))).toEqual([join(directory, 'link')]);
  });
});

describe('NodeFileSystem', () => {
  const fileSystem = new NodeFileSystem();

  it('writes several buffers at an offset, and reads up to the end of the file', async () => {
    const file = await fileSystem.open(join(top, 'x'), 'create');
    const many = Array.from({ length: 3000 }, (_, at) => Buffer.from(`${at},`));
    await file.write(many, 5);
    await file.datasync();
    const all = Buffer.concat([Buffer.alloc(5), ...many]);
    expect(await file.size()).toBe(all.byteLength);
    const target = Buffer.alloc(all.byteLength + 10);
    expect(await file.read(target, 0)).toBe(all.byteLength);
    expect(target.subarray(0, all.byteLength).equals(all)).toBe(true);
    await file.truncate(3);
    expect(await file.size()).toBe(3);
    await file.close();
  });

  it('overwrites and truncates a file that was opened in synced mode', async () => {
    const path = join(top, 'x');
    await writeFile(path, 'abcdef');
    const file = await fileSystem.open(path, 'synced');
    await file.write([Buffer.from('X'), Buffer.from('Y')], 2);
    await file.datasync();
    await file.truncate(5);
    const target = Buffer.alloc(5);
    expect(await file.read(target, 0)).toBe(5);
    expect(target.toString()).toBe('abXYe');
    await file.close();
  });

  it.runIf(process.platform === 'linux')('opens a file in synced mode with O_DSYNC', async () => {
    const path = join(top, 'x');
    await writeFile(path, '');
    const file = await fileSystem.open(path, 'synced');
    const descriptors = await readdir('/proc/self/fd');
    const links = await Promise.all(
      descriptors.map(async (fd) => [fd, await readlink(`/proc/self/fd/${fd}`).catch(() => '')] as const),
    );
    const [fd] = links.find(([, target]) => target === path) ?? [];
    const facts = await readFile(`/proc/self/fdinfo/${fd}`, 'utf8');
    const flags = parseInt(/^flags:\s*([0-7]+)$/m.exec(facts)?.[1] ?? '', 8);
    expect(flags & constants.O_DSYNC).toBe(constants.O_DSYNC);
    await file.close();
  });

  it.runIf(process.platform === 'linux')(
    'distinguishes a write that runs out of space from a sync that runs out of space',
    async () => {
      const full = await fileSystem.open('/dev/full', 'synced');
      await expect(full.write([Buffer.from('x')], 0)).rejects.toMatchObject({ code: 'ENOSPC' });
      await full.datasync();
      // Reading the file already returns these bytes, as it would after a write whose sync failed.
      await full.write([Buffer.alloc(9)], 0);
      await expect(full.datasync()).rejects.toMatchObject({ code: 'ENOSPC' });
      await full.close();
    },
  );

  it('reports failures by their POSIX names', async () => {
    await expect(fileSystem.open(join(top, 'none'), 'read')).rejects.toMatchObject({ code: 'ENOENT' });
    await (await fileSystem.open(join(top, 'x'), 'create')).close();
    await expect(fileSystem.open(join(top, 'x'), 'create')).rejects.toMatchObject({ code: 'EEXIST' });
    await expect(fileSystem.syncDirectory(join(top, 'none'))).rejects.toMatchObject({ code: 'ENOENT' });
    expect(await fileSystem.kind(join(top, 'none'))).toBe(null);
    await expect(fileSystem.kind(join(top, 'x/y'))).rejects.toMatchObject({ code: 'ENOTDIR' });
  });

  it('lists, renames, removes and makes directories', async () => {
    await fileSystem.makeDirectory(join(top, 'd'));
    await (await fileSystem.open(join(top, 'z'), 'create')).close();
    await symlink('z', join(top, 's'));
    expect(await fileSystem.list(top)).toEqual([
      { name: 'd', kind: 'directory' },
      { name: 's', kind: 'other' },
      { name: 'z', kind: 'file' },
    ]);
    await fileSystem.rename(join(top, 'z'), join(top, 'y'));
    await fileSystem.remove(join(top, 's'));
    await fileSystem.syncDirectory(top);
    expect(await readdir(top)).toEqual(['d', 'y']);
    expect(await fileSystem.kind(join(top, 'd'))).toBe('directory');
  });
});

describe('storage on real files', () => {
  it('finds its log and its snapshot after it is reopened', async () => {
    const meta = { ...hardState(2), index: entry(4, 2).index, id: 's', configuration: configuration([]) };
    {
      await using storage = await open({ segmentBytes: 1 << 20 });
      await storage.logStore.load();
      for (let index = 1; index <= 300; index++)
        await storage.logStore.append(write(entry(index, 2, Buffer.alloc(8000, index))));
      await storage.snapshotStore.write(meta, chunksOf(Buffer.alloc(1_000_000, 'state ')));
    }
    await using storage = await open();
    const { entries } = await storage.logStore.load();
    expect(entries.length).toBe(300);
    expect(entries.every(({ index, data }) => Buffer.alloc(8000, index).equals(data))).toBe(true);
    const latest = await storage.snapshotStore.latest();
    expect(latest?.index).toBe(4);
    if (latest === null) throw new Error('no snapshot');
    const state = await joined(storage.snapshotStore.read(latest));
    expect(state.equals(Buffer.alloc(1_000_000, 'state '))).toBe(true);
  });

  it('reports the free space of its disk', async () => {
    await using storage = await open();
    const { free = 0, total = 0 } = (await storage.space()) ?? {};
    expect(total).toBeGreaterThan(1_000_000);
    expect(free).toBeGreaterThan(0);
    expect(free).toBeLessThanOrEqual(total);
  });

  it('is locked for a second opener in the same process', async () => {
    await using storage = await open();
    const failure = await failureOf(open());
    expect(failure).toMatchObject({ code: 'locked', retryable: true });
    expect(failure.message).toContain(`process ${process.pid}`);
    await storage.close();
    await (await open()).close();
  });

  it('admits exactly one of many concurrent openers', async () => {
    const results = await Promise.allSettled(Array.from({ length: 6 }, () => open()));
    const opened = results.filter((result) => result.status === 'fulfilled');
    expect(opened.length).toBe(1);
    for (const result of results)
      if (result.status === 'rejected') expect(result.reason).toMatchObject({ code: 'locked' });
    await opened[0]?.value.close();
  });

  it('refuses a file where the directory should be', async () => {
    await writeFile(join(top, 'a'), 'x');
    expect((await failureOf(open())).code).toBe('not_a_directory');
    expect((await failureOf(open({ directory: join(top, 'a') }))).code).toBe('not_a_directory');
  });
});
