import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { afterEach, beforeEach, expect, it } from 'vitest';

import { CloudDisk, diskOf, findHierarchy, NoDiskLimitError } from './cloud-disk.mjs';

/** A folder that stands for the mount point of a hierarchy. */
let root: string;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'seaworthy-cgroups-'));
});

afterEach(() => {
  rmSync(root, { recursive: true });
});

function unified(controllers: string, enabled: string): string {
  const path = join(root, 'unified');
  mkdirSync(path);
  writeFileSync(join(path, 'cgroup.controllers'), `${controllers}\n`);
  writeFileSync(join(path, 'cgroup.subtree_control'), `${enabled}\n`);
  return `cgroup2 ${path} cgroup2 rw 0 0`;
}

it.each([
  {
    version: 1,
    mounts: () => `${unified('', '')}\ncgroup ${root} cgroup rw,blkio 0 0\n`,
    limit: ['blkio.throttle.write_iops_device', '8:0 300'],
    count: ['blkio.throttle.io_serviced', '258:0 Write 1\n8:0 Read 2\n8:0 Write 42\nTotal 45\n'],
  },
  {
    version: 2,
    mounts: () => unified('cpu io memory', 'cpu io'),
    limit: ['io.max', '8:0 wiops=300'],
    count: ['io.stat', '258:0 rios=0 wios=1\n8:0 rbytes=9 wbytes=9 rios=2 wios=42 dbytes=0 dios=0\n'],
  },
] as const)(
  'a cloud disk limits and counts the writes of a process with cgroup v$version',
  ({ mounts, limit, count }) => {
    const hierarchy = findHierarchy(mounts());
    const disk = new CloudDisk(hierarchy, '8:0', 300);
    const groups = (): string[] =>
      readdirSync(hierarchy.root).filter((name) => name.startsWith('seaworthy-'));
    const file = (name: string): string => join(hierarchy.root, ...groups(), name);
    disk.attach(1234);
    writeFileSync(file(count[0]), count[1]);

    expect(readFileSync(file(limit[0]), 'utf8')).toBe(limit[1]);
    expect(readFileSync(file('cgroup.procs'), 'utf8')).toBe('1234');
    expect(disk.writes).toBe(42);

    // A real cgroup can be removed together with its files, but this ordinary folder must be emptied first.
    for (const name of readdirSync(file(''))) rmSync(file(name));
    disk.remove();
    expect(groups()).toEqual([]);
  },
);

it('findHierarchy says what is missing if no controller can limit disks', () => {
  expect(() => findHierarchy(unified('cpu memory', 'cpu'))).toThrow(/blkio of cgroup v1, or io of cgroup v2/);
});

it('findHierarchy says how to enable the io controller if it is disabled', () => {
  expect(() => findHierarchy(unified('cpu io', 'cpu'))).toThrow(/echo \+io > .*cgroup.subtree_control/);
});

it('a cloud disk says that it needs root if it cannot create a cgroup', () => {
  const hierarchy = findHierarchy(`cgroup ${join(root, 'missing')} cgroup rw,blkio 0 0`);
  expect(() => new CloudDisk(hierarchy, '8:0', 300)).toThrow(/takes root/);
});

it('diskOf refuses a directory that is not on a block device', () => {
  expect(() => diskOf('/dev')).toThrow(NoDiskLimitError);
});
