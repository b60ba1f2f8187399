import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, open, readdir, readFile, rm, writeFile, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { until } from '@seaworthy/test-support';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { openStorage } from '../storage.ts';
import { failureOf } from '../testing/opened.test.support.ts';
import { NodeFileSystem } from './node-file-system.ts';
import { lockByProcessId, lockFile } from './node-lock.ts';

let top: string;
let path: string;
beforeEach(async () => {
  top = await mkdtemp(join(tmpdir(), 'seaworthy-lock-'));
  // This path is too long for a socket address.
  path = join(top, 'd'.repeat(120), 'lock');
  await mkdir(join(path, '..'));
});
afterEach(async () => {
  await rm(top, { recursive: true });
});

type Fields = Readonly<Record<string, unknown>>;

async function owner(): Promise<Fields> {
  return JSON.parse(await readFile(path, 'utf8')) as Fields;
}

/** Reduces an owner to the fields that release 0fd5ceb wrote. */
function asReleased({ pid, host, started, processes }: Fields): Fields {
  return { pid, host, started, processes };
}

describe.each([
  ['flock', lockFile],
  ['a process id', lockByProcessId],
])('a lock based on %s', (_, lock) => {
  it('has one holder at a time, and is free after its release', async () => {
    const held = await lock(path);
    await expect(lock(path)).rejects.toMatchObject({ code: 'ELOCKED', pid: process.pid, host: null });
    await held.release();
    await (await lock(path)).release();
    expect(
      (await readdir(join(path, '..'))).filter((name) => name !== 'lock' && name !== 'lock.guard'),
    ).toEqual([]);
  });

  it('goes to exactly one of many concurrent starters that find a stale lock file', async () => {
    for (let round = 0; round < 15; round++) {
      await writeFile(path, 'stale');
      const starters = Array.from({ length: 8 }, async (_, index) => {
        // Each starter is delayed by one more file system call than the previous starter.
        for (let call = 0; call < index; call++) await readdir(top);
        return await lock(path);
      });
      const results = await Promise.allSettled(starters);
      const held = results.flatMap((each) => (each.status === 'fulfilled' ? [each.value] : []));
      expect(held).toHaveLength(1);
      await held[0]?.release();
    }
  });

  it.runIf(process.platform === 'linux')('is not kept by a process that is gone', async () => {
    const held = await lock(path);
    const mine = await owner();
    await held.release();
    for (const dead of [
      { ...mine, pid: 2 ** 22 + 1 },
      // The same process id, used again by a later process.
      { ...mine, started: '1' },
      // A process from before the last reboot of this machine.
      { ...mine, boot: 'another' },
      asReleased({ ...mine, pid: 2 ** 22 + 1 }),
      asReleased({ ...mine, processes: 'pid:[1]' }),
    ]) {
      await writeFile(path, JSON.stringify(dead));
      await (await lock(path)).release();
    }
    await writeFile(path, 'not what it was');
    await (await lock(path)).release();
  });
});

describe('a lock based on a process id', () => {
  it('can be taken after another starter has died during a takeover', async () => {
    const held = await lockByProcessId(path);
    const dead = JSON.stringify({ ...(await owner()), pid: 2 ** 22 + 1 });
    await held.release();
    for (const file of [path, `${path}.takeover`]) await writeFile(file, dead);
    await (await lockByProcessId(path)).release();
    expect(await readdir(join(path, '..'))).toEqual([]);
  });

  it('counts as free after a reboot that changed the host name, but only if the disk is local', async () => {
    const held = await lockByProcessId(path);
    const mine = await owner();
    await held.release();
    await writeFile(path, JSON.stringify({ ...mine, boot: 'another', host: 'renamed', localDisk: true }));
    const [result] = await Promise.allSettled([lockByProcessId(path).then((lock) => lock.release())]);
    expect(result.status === 'fulfilled').toBe(mine['localDisk']);
  });

  it.runIf(process.platform === 'linux')(
    'stays held as long as its owner is alive in another container',
    async () => {
      const held = await lockByProcessId(path);
      const elsewhere = JSON.stringify({ ...(await owner()), processes: 'pid:[1]' });
      await writeFile(path, elsewhere);
      for (const lock of [lockByProcessId, lockFile])
        await expect(lock(path)).rejects.toMatchObject({ code: 'ELOCKED', pid: process.pid, host: null });
      await held.release();
      await writeFile(path, elsewhere);
      await (await lockByProcessId(path)).release();
    },
  );

  it('stays held for a process on another machine until an operator clears it', async () => {
    const held = await lockByProcessId(path);
    const mine = await owner();
    await held.release();
    const directory = join(path, '..');
    const open = (): ReturnType<typeof openStorage> =>
      openStorage({ directory, clusterId: 'harbour', nodeId: 'n1', fileSystem: new WithoutFlock() });
    const there = { ...mine, boot: 'another', host: 'far-away', localDisk: false };
    for (const text of [JSON.stringify(there), JSON.stringify(asReleased(there))]) {
      await writeFile(path, text);
      const failure = await failureOf(open());
      expect(failure).toMatchObject({ code: 'locked', retryable: true });
      expect(failure.message).toContain(`process ${process.pid} on the machine "far-away"`);
      expect(failure.message).toContain(`remove the file ${path}`);
      expect(await readFile(path, 'utf8'), 'left as it was').toBe(text);
      await rm(path);
      await (await open()).close();
    }
  });
});

// Linux ignores the open flag that macOS uses for locking, so on Linux the guard needs Perl.
describe.runIf(process.platform !== 'linux' || existsSync('/usr/bin/perl'))(
  'a lock with a guard file',
  () => {
    const { platform } = process;
    let mine: Fields;
    beforeEach(async () => {
      if (platform === 'linux') Object.defineProperty(process, 'platform', { value: 'darwin' });
      const held = await lockFile(path);
      mine = { ...(await owner()), started: '', weak: true };
      await held.release();
    });
    afterEach(() => void Object.defineProperty(process, 'platform', { value: platform }));

    it("counts as free once the guard is released, even if the owner's process id has been reused", async () => {
      await writeFile(path, JSON.stringify({ ...mine, host: 'renamed' }));
      const held = await lockFile(path);
      await held.release();
      expect(held.weak).toBe(false);
    });

    it("stays held regardless of the lock file's contents", async () => {
      const held = await lockFile(path);
      await expect(lockByProcessId(path)).rejects.toMatchObject({ code: 'ELOCKED', pid: process.pid });
      await writeFile(path, '');
      await expect(lockFile(path)).rejects.toMatchObject({ code: 'ELOCKED' });
      await held.release();
    });

    it.each([
      ['an earlier release', { guard: undefined }],
      ['a container in a virtual machine', { guard: '', weak: false, boot: 'another', host: 'container' }],
    ])('is refused while the lock is held by a process in %s', async (_, fields) => {
      await writeFile(path, JSON.stringify({ ...mine, ...fields }));
      await expect(lockFile(path)).rejects.toMatchObject({ code: 'ELOCKED', pid: process.pid });
      await rm(path);
      await (await lockFile(path)).release();
    });

    it.runIf(existsSync('/bin/ps'))(
      "replaces a lock from an earlier release if the owner's process id has been reused",
      async () => {
        await writeFile(path, JSON.stringify({ ...mine, guard: undefined, since: '2020-01-01T00:00:00Z' }));
        const held = await lockFile(path);
        expect(await owner()).toMatchObject({ guard: process.platform });
        await held.release();
      },
    );
  },
);

class WithoutFlock extends NodeFileSystem {
  override lock(file: string): ReturnType<NodeFileSystem['lock']> {
    return lockByProcessId(file);
  }
}

it.runIf(process.platform === 'linux')(
  'a lock can be taken on a full disk, and its file names the owner once there is space again',
  async () => {
    const handle = await open(top);
    const append = vi.spyOn(Object.getPrototypeOf(handle) as FileHandle, 'appendFile');
    onTestFinished(() => append.mockRestore());
    await handle.close();
    append.mockRejectedValue(Object.assign(new Error('no space left on device'), { code: 'ENOSPC' }));
    await (await lockFile(path)).release();
    const held = await lockFile(path);
    await expect(lockFile(path)).rejects.toMatchObject({ code: 'ELOCKED' });
    append.mockRestore();
    await until('the owner in the file', async () => (await readFile(path, 'utf8')) !== '');
    expect(await owner()).toMatchObject({ pid: process.pid });
    await held.release();
  },
);
