import { mkdir, mkdtemp, readFile, readlink, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { parseInstant } from '../../../util/temporal.ts';
import { defaultStore, listRuns, RunFolder } from './run-folder.ts';

let root: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'seaworthy-folders-'));
});

afterEach(async () => {
  await rm(root, { recursive: true });
});

describe('defaultStore', () => {
  it('is in the root of the workspace, from any folder within the workspace', async () => {
    await mkdir(join(root, 'packages', 'deep'), { recursive: true });
    await writeFile(join(root, 'nx.json'), '{}');
    expect(defaultStore(join(root, 'packages', 'deep'))).toBe(join(root, 'store'));
    expect(defaultStore(root)).toBe(join(root, 'store'));
  });

  it('is in the given folder if there is no workspace', () => {
    expect(defaultStore(join(root, 'plain'))).toBe(join(root, 'plain', 'store'));
  });
});

describe('RunFolder', () => {
  const first = parseInstant('2026-03-01T11:30:00Z');
  const second = parseInstant('2026-03-01T11:31:00Z');

  it('names the store in its error if the store exists but no run can be created in it', async () => {
    // Use a path that exceeds the limit of 4096 bytes, because missing permissions would not stop root.
    const store = root.padEnd(4085, `/${'x'.repeat(99)}`);
    await expect(RunFolder.create(store, 'a', first)).rejects.toMatchObject({ code: 'bad_arguments' });
  });

  it('names a file that it cannot write', async () => {
    const writing = new RunFolder(join(root, 'gone')).writeReport('');
    await expect(writing).rejects.toThrow(/^cannot write to .*index\.html/);
  });

  it('gives every run a folder of its own, even in the same moment', async () => {
    const runs = [await RunFolder.create(root, 'a', first), await RunFolder.create(root, 'a', first)];
    expect(new Set(runs.map(({ path }) => path)).size).toBe(2);
  });

  it('updates the link latest with an absolute target on Windows, as junctions require', async () => {
    const { platform } = process;
    onTestFinished(() => void Object.defineProperty(process, 'platform', { value: platform }));
    Object.defineProperty(process, 'platform', { value: 'win32' });
    for (const instant of [first, second]) await (await RunFolder.create(root, 'a', instant)).becomeLatest();
    expect(await readlink(join(root, 'latest'))).toContain(join(root, 'a', '20260301T113100.000Z'));
    expect(await listRuns(root)).toHaveLength(2);
  });

  it('warns and continues if the link latest cannot be created', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    await mkdir(join(root, 'latest'));
    await (await RunFolder.create(root, 'a', first)).becomeLatest();
    expect(warn).toHaveBeenCalledWith(expect.stringContaining('cannot point at this run'));
  });

  it('leaves a file named latest alone', async () => {
    const warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    onTestFinished(() => warn.mockRestore());
    await writeFile(join(root, 'latest'), 'mine');
    await (await RunFolder.create(root, 'a', first)).becomeLatest();
    expect(await readFile(join(root, 'latest'), 'utf8')).toBe('mine');
  });

  it.skipIf(process.platform === 'win32')('points the link latest at the newest run', async () => {
    for (const instant of [first, second]) await (await RunFolder.create(root, 'a', instant)).becomeLatest();
    expect(await readlink(join(root, 'a', 'latest'))).toBe('20260301T113100.000Z');
    expect(await readlink(join(root, 'latest'))).toBe(join('a', '20260301T113100.000Z'));
  });

  it('lists runs newest first, and omits entries that are not runs', async () => {
    await (await RunFolder.create(root, 'a', first)).becomeLatest();
    await (await RunFolder.create(root, 'b', second)).becomeLatest();
    await mkdir(join(root, 'b', 'notes'));
    expect(await listRuns(root)).toEqual([
      { name: 'b', run: '20260301T113100.000Z' },
      { name: 'a', run: '20260301T113000.000Z' },
    ]);
    expect(await listRuns(join(root, 'nowhere'))).toEqual([]);
  });
});
